import { type Method } from '../../values/patch.js';
import { SharedPool } from './shared-pool.js';
export interface Pooled {
    release: (closed?: boolean) => unknown;
}
/** Makes a pool's method that takes a connection back accept handles. */
export declare function routeRelease(pool: object, method: string, action?: 'release' | 'destroy'): void;
export declare function sharePgPool(pool: {
    connect(): Promise<Pooled>;
}): SharedPool;
/** `callbacks`: getConnection takes a callback instead of returning a promise. */
export declare function shareMysqlPool(pool: {
    getConnection: Method;
}, callbacks: boolean): SharedPool;

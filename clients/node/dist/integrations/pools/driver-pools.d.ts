import { type Method } from '../../values/patch.js';
import { SharedPool } from './shared-pool.js';
export interface Pooled {
    release: (closed?: boolean) => unknown;
}
/** Its event `acquire` passes an internal object, and its query methods do not call getConnection. */
export declare const isMariadbPool: (pool: object) => boolean;
/** Makes a pool's method that takes a connection back accept handles. */
export declare function routeRelease(pool: object, method: string, action?: 'release' | 'destroy'): void;
export declare function sharePgPool(pool: {
    connect(): Promise<Pooled>;
}): SharedPool;
/** `callbacks`: getConnection takes a callback instead of returning a promise. */
export declare function shareMysqlPool(pool: {
    getConnection: Method;
}, callbacks: boolean): SharedPool;
/** A pool of the package mariadb, which Prisma uses. Only scopes support it. */
export declare function shareMariadbPool(pool: {
    getConnection: Method;
}): SharedPool;

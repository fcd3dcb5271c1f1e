import { type Method } from '../../values/patch.js';
import { SharedPool } from './shared-pool.js';
interface Pooled {
    release: (closed?: boolean) => unknown;
}
/** Makes a pool's method that takes a connection back accept handles. */
export declare function routeRelease(pool: object, method: string, action?: 'release' | 'destroy'): void;
/** Inside a transaction, a replica's pool lends the primary's connection, so that reads see and lock its data.
 * False: `replica` is not a pool. */
export declare function routeReplica(replica: object, primary: SharedPool): boolean;
export declare function sharePgPool(pool: {
    connect(): Promise<Pooled>;
}): SharedPool;
/** `callbacks`: getConnection takes a callback instead of returning a promise. */
export declare function shareMysqlPool(pool: {
    getConnection: Method;
}, callbacks: boolean): SharedPool;
export {};

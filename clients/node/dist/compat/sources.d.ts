import type { SharedPool } from '../integrations/pools/shared-pool.js';
export declare function patchSource(source: {
    client?: object;
    driver?: object;
    $client?: object;
}, shared: SharedPool): void;
/** Undefined if `source` is neither a pool nor a framework instance. */
export declare function patchedPoolOf(source: unknown): SharedPool | undefined;

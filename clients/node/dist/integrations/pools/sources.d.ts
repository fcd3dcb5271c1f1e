import { SharedPool } from './shared-pool.js';
export declare const isPoolCluster: (source: unknown) => boolean;
/** Lets the members of scopes check out from the source's pool. False if it has none. */
export declare function manage(source: object): boolean;
/** Undefined if `source` is neither a pool nor a framework instance. */
export declare function poolOf(source: unknown): SharedPool | undefined;

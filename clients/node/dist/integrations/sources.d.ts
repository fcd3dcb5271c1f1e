import { SharedPool } from './shared-pool.js';
/** A pool of mysql2's callback API, or a namespace of its pool cluster. */
export declare const takesCallbacks: (pool: object) => boolean;
export declare const isPoolCluster: (source: unknown) => boolean;
/** Undefined if `source` is neither a pool nor a framework instance. */
export declare function poolOf(source: unknown): SharedPool | undefined;

import { SharedPool } from './shared-pool.js';
export declare const isPoolCluster: (source: unknown) => boolean;
/** Undefined if `source` is neither a pool nor a framework instance. */
export declare function poolOf(source: unknown): SharedPool | undefined;

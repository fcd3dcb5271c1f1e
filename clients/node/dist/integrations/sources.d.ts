import { SharedPool } from './shared-pool.js';
/** Undefined if `source` is neither a pool nor a framework instance. */
export declare function poolOf(source: unknown): SharedPool | undefined;

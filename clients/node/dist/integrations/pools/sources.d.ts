import { SharedPool } from './shared-pool.js';
export declare const isPoolCluster: (source: unknown) => boolean;
export declare const isKnexClient: (source: unknown) => boolean;
export declare const isSequelize: (source: object) => boolean;
export declare const isTypeorm: (source: {
    driver?: object;
}) => boolean;
/** Lets the members of scopes check out from the source's pool. Undefined if it has none. */
export declare function manage(source: object): SharedPool | undefined;
export declare const sharedPoolOf: (source: object) => SharedPool | undefined;
/** Whether a pool, or the pool of a framework instance, has lent a connection. */
export declare function hasCheckouts(source: object | undefined): boolean;
/** Undefined if `source` is neither a pool nor a framework instance. */
export declare function poolOf(source: unknown): SharedPool | undefined;

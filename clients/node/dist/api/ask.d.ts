import type { Links } from '../branch/links.js';
import { type AnyRow, type Column } from '../values/rows.js';
export interface AskOptions {
    /** Names or patterns, such as `shard_*`. Default: all resources. */
    resources?: readonly string[];
    /** `union` (default), `top:N`, `count`, `sum`, `min`, `max`, or a list such as `sum,max`. */
    reduce?: string;
    /** Sees each transaction in all databases or in none. Commits wait briefly. */
    consistent?: boolean;
    /** Time limit of each database. Default: 10 s. */
    limitMs?: number;
    signal?: AbortSignal;
}
export interface AskResult<Row = AnyRow> {
    readonly rows: Row[];
    readonly columns: readonly Column[];
    /** The resources that were queried. */
    readonly resources: readonly string[];
}
export declare function ask<Row>(links: Links, sql: string, options: AskOptions): Promise<AskResult<Row>>;

import { type Column, type ResultSet, type Row, type StatementResult } from '../generated/messages.js';
import { type Isolation } from '../values/options.js';
import type { SharedState } from './shared-state.js';
import type { Links } from './links.js';
/** Options of the transaction's branch in one database. */
export interface BranchOptions {
    /** Unset: the database's default. */
    isolation?: Isolation;
    /** Enforced by the database. The branch needs no prepare or commit. */
    readOnly?: boolean;
    /** How long a statement waits for a lock; unset: the agent's default (5 s). */
    lockTimeoutMs?: number;
}
/** A statement with the database's own placeholders: $1, $2 on PostgreSQL, ? on MariaDB and MySQL. */
export interface Work {
    readonly sql: string;
    readonly parameters: readonly unknown[];
    /** A failure undoes only this statement, and the transaction continues. */
    readonly keepOnError?: boolean | undefined;
}
/** A statement that depends on the kind of database. */
type WorkByKind = (postgres: boolean) => Work;
export declare class AgentBranch {
    #private;
    readonly resource: string;
    readonly options: BranchOptions;
    readonly state: SharedState;
    readonly links: Links;
    readonly nextOpenId: () => string;
    constructor(resource: string, options: BranchOptions, state: SharedState, links: Links, nextOpenId: () => string);
    /** Opens the branch, unless it is already open. */
    open(): Promise<void>;
    /** Runs statements in one call; the first call is Open. `last`: no further statements follow, so the agent prepares
     * the branch immediately. */
    run(works: readonly (Work | WorkByKind)[], last: boolean): Promise<StatementResult[]>;
    /** Yields rows as they arrive, with their columns. If the caller stops early, the remaining rows are read and
     * discarded. The call is not retried: after a lost reply the transaction can only roll back. */
    stream(work: Work): AsyncGenerator<Part, void, void>;
}
export interface Part {
    readonly columns: readonly Column[];
    readonly rows: readonly Row[];
    readonly moreResults: readonly ResultSet[];
}
export {};

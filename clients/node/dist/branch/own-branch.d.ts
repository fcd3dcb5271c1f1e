import type { Operation, StatementKind } from '../drivers/borrower.js';
import type { Finisher, Ticket } from '../generated/messages.js';
import type { WorkFailure } from '../transport/work-failure.js';
import { AssentError } from '../values/errors.js';
import type { OutcomeWord } from '../values/outcome.js';
import type { Signal } from '../values/signal.js';
import { type Registered } from './branch-sql.js';
import type { Branch } from './branch.js';
import { type Held } from './connections.js';
import type { Guard, MakeGuard } from './guards/guard.js';
import { type Modes } from './guards/sql.js';
import { type FrameworkStatements } from './local-sql.js';
import { OwnVote } from './own-vote.js';
import type { Postponed } from './postponed.js';
import { ReadLocks } from './read-locks.js';
import type { SharedState } from './shared-state.js';
type Stage = 'registered' | 'working' | 'prepared' | 'unclear' | 'over';
/** Called before the first statement. Undefined: the transaction on this connection stays local. */
export type Register = (branch: OwnBranch) => Promise<Registered | undefined> | undefined;
export declare class OwnBranch implements Branch {
    #private;
    readonly state: SharedState;
    readonly resource: string;
    readonly held: Held;
    modes: Modes;
    stage: Stage;
    failure: WorkFailure | undefined;
    isolation: string | undefined;
    commitError: unknown;
    /** The driver's error for the statement that was to finish the prepared branch. */
    finishError: unknown;
    native: boolean;
    vote: OwnVote | undefined;
    branch: Registered;
    readonly guard: Guard;
    /** Only in a join on MariaDB or MySQL. */
    readLocks: ReadLocks | undefined;
    /** Only in a parking. They follow BEGIN, or precede PREPARE, in the same round trip. */
    postponed: Postponed | undefined;
    constructor(state: SharedState, resource: string, branch: Registered | Register, held: Held, makeGuard: MakeGuard, modes?: Modes);
    get finisher(): Finisher;
    get postgres(): boolean;
    /** The transaction is not registered with a coordinator. */
    get local(): boolean;
    get staysReadOnly(): boolean;
    get plain(): boolean;
    get serializable(): boolean;
    get begun(): boolean;
    /** The database may hold work of this branch. */
    get live(): boolean;
    /** A closed connection does not count: it may have refused a statement without the guard's knowledge. */
    get unused(): boolean;
    get ticket(): Ticket | undefined;
    run(sql: string, signal?: Signal): Promise<unknown>;
    /** Sends the postponed statements. */
    flush(): Promise<void>;
    beforeStatement({ sql }: Operation, kind: StatementKind): undefined;
    /** Only before the first statement. */
    setModes(modes: Modes): void;
    /** Only before the first statement, and only as long as the transaction is local. */
    useInsteadOfXa(statements: FrameworkStatements): void;
    /** Makes the local transaction a branch. `register` may read the session's id. */
    promote(register: () => Promise<Registered | undefined>): Promise<void>;
    /** Sends the database's own COMMIT. The session then holds no transaction, or is closed. */
    commitLocally(): Promise<'COMMITTED' | 'ABORTED' | 'UNKNOWN'>;
    setIsolation(level: string): Promise<void>;
    /** For a branch that Begin has registered: begins it now, unless that can wait for its first statement. */
    open(): Promise<void>;
    /** A failure prevents the commit, and is thrown. */
    begin(): Promise<void>;
    prepare(evenIfUnused: boolean): Promise<void>;
    abandon(): Promise<void>;
    /** Returns the session's vote for a one-phase commit, if it can cast one. */
    checkAlone(): Promise<Ticket | undefined>;
    /** Sends the local COMMIT, and returns its error. Either way the session leaves the transaction. */
    commitAlone(): Promise<AssentError | undefined>;
    /** From now on, statements on the connection go to the guard. */
    admit(): void;
    /** A local transaction may have no deadline until it is promoted. */
    watchDeadline(): void;
    /** Commits or rolls back the branch according to the outcome. True: this client committed it. */
    finish(outcome: OutcomeWord): Promise<boolean>;
    /** Releases the connection, or closes it if it may still hold the branch. */
    leave(): void;
}
export {};

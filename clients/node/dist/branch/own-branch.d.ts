import type { Finisher, Ticket } from '../generated/messages.js';
import type { WorkFailure } from '../transport/work-failure.js';
import { type AssentError } from '../values/errors.js';
import type { OutcomeWord } from '../values/outcome.js';
import { type Registered } from './branch-sql.js';
import { type Held } from './connections.js';
import type { Fate } from './fate.js';
import { Guard } from './guards/guard.js';
import { type Modes } from './guards/sql.js';
import { OwnVote } from './own-vote.js';
type State = 'registered' | 'working' | 'prepared' | 'unclear' | 'over';
export declare class OwnBranch {
    #private;
    readonly fate: Fate;
    readonly resource: string;
    readonly branch: Registered;
    readonly held: Held;
    readonly finisher: Finisher;
    readonly modes: Modes;
    state: State;
    failure: WorkFailure | undefined;
    isolation: string | undefined;
    readonly postgres: boolean;
    readonly guard: Guard;
    readonly vote: OwnVote | undefined;
    constructor(fate: Fate, resource: string, branch: Registered, held: Held, finisher: Finisher, modes?: Modes);
    get serializable(): boolean;
    get begun(): boolean;
    /** The database may hold work of it. */
    get live(): boolean;
    /** A closed connection does not count: it may have refused a statement without the guard's knowledge. */
    get unused(): boolean;
    get ticket(): Ticket | undefined;
    run(sql: string, signal?: AbortSignal): Promise<unknown>;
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
    /** Ends it as the outcome says. True: it was committed here. */
    finish(outcome: OutcomeWord): Promise<boolean>;
    /** Gives the connection back; or closes it, where the branch may still live on it. */
    leave(): void;
}
export {};

import { type Held } from './connections.js';
import { AssentError } from './errors.js';
import type { Fate } from './fate.js';
import { Guard } from './guard/guard.js';
import { type Modes } from './guard/sql.js';
import type { OutcomeWord } from './outcome.js';
import type { AppHeld, BranchStatements, Finisher } from './wire/messages.js';
import type { WorkFailure } from './work-failure.js';
type State = 'working' | 'prepared' | 'unclear' | 'over';
export interface Registered {
    readonly gid: string;
    readonly kind: string;
    readonly statements?: BranchStatements | undefined;
}
export declare const describe: (held: Held, finisher: Finisher) => AppHeld;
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
    constructor(fate: Fate, resource: string, branch: Registered, held: Held, finisher: Finisher, modes?: Modes);
    run(sql: string, signal?: AbortSignal): Promise<unknown>;
    setIsolation(level: string): Promise<void>;
    begin(): Promise<void>;
    prepare(): Promise<void>;
    abandon(): Promise<void>;
    /** Ends it as the outcome says. True: it was committed here. */
    finish(outcome: OutcomeWord): Promise<boolean>;
    /** Gives the connection back; or closes it, where the branch may still live on it. */
    leave(): void;
}
/** All of a transaction. */
export declare class OwnBranches {
    #private;
    add(branch: OwnBranch): void;
    /** The failed statement that explains why the function threw. */
    failureBehind(thrown: unknown, joined: boolean): AssentError | undefined;
    begin(): Promise<WorkFailure | undefined>;
    prepare(): Promise<WorkFailure | undefined>;
    abandon(): Promise<void>;
    /** The gids that were committed here, to be reported; and whether others are left to their agents. */
    finish(outcome: OutcomeWord): Promise<{
        committed: string[];
        failed: boolean;
    }>;
    leave(): void;
}
export {};

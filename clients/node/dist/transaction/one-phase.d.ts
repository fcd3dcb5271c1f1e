import type { Links } from '../branch/links.js';
import type { OwnBranches } from '../branch/own-branches.js';
import { type Outcome } from '../values/outcome.js';
import type { EndingCalls } from './ending-calls.js';
import type { State } from './state.js';
export declare class OnePhaseCommit {
    #private;
    readonly state: State;
    readonly links: Links;
    readonly own: OwnBranches;
    readonly calls: EndingCalls;
    /** The database can no longer determine whether the local COMMIT took effect. */
    unprovable: boolean;
    constructor(state: State, links: Links, own: OwnBranches, calls: EndingCalls);
    /** Undefined: nothing was committed. Continue with two phases, or roll back if the transaction is doomed. */
    attempt(): Promise<Outcome | undefined>;
    /** Asks for the result of a local COMMIT that may have been sent. */
    resolve(forMs: number): Promise<Outcome>;
}

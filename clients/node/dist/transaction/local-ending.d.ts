import type { OwnBranches } from '../branch/own-branches.js';
import { type Outcome } from '../values/outcome.js';
import type { State } from './state.js';
export declare class LocalEnding {
    #private;
    readonly state: State;
    readonly own: OwnBranches;
    constructor(state: State, own: OwnBranches);
    /** Commits unless the transaction has failed. Every call gets the first one's outcome. */
    end(): Promise<Outcome>;
}

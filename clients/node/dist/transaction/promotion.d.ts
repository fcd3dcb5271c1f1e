import type { Links } from '../branch/links.js';
import type { OwnBranch } from '../branch/own-branch.js';
import type { BeginOptions } from './begin-options.js';
import type { State } from './state.js';
export declare class Promotion {
    #private;
    readonly state: State;
    readonly links: Links;
    readonly options: BeginOptions;
    /** The gtrid may be revealed. */
    done: boolean;
    constructor(state: State, links: Links, options: BeginOptions);
    /** Called before the first statement on a connection. False: that statement needs the promotion. */
    keepsLocal(branch: OwnBranch): boolean;
    /** Promotes the transaction once. A failure prevents the commit. */
    run(): Promise<void>;
}

import type { Links } from '../branch/links.js';
import type { OwnBranches } from '../branch/own-branches.js';
import type { AwaitJoinReply, FinishJoinRequest } from '../generated/messages.js';
import type { OutcomeWord } from '../values/outcome.js';
import type { JoinCalls } from './join-calls.js';
import type { State } from './state.js';
export declare class HeldJoin {
    #private;
    readonly state: State;
    readonly links: Links;
    readonly calls: JoinCalls;
    readonly own: OwnBranches;
    /** `own`: the prepared branches that are left to this service. */
    constructor(state: State, links: Links, calls: JoinCalls, own: OwnBranches);
    /** Releases the sessions above the client's limit, and returns the fields of FinishJoin. */
    admit(): Pick<FinishJoinRequest, 'tickets' | 'released'>;
    /** Finishes the branches according to the outcome, and releases their sessions. */
    finish(outcome: OutcomeWord): Promise<void>;
    /** Resolves when no session is held any more, and with `needsOutcome` when the wait for the decision has ended too.
     * Undefined: the outcome is not known. Never rejects. */
    follow(needsOutcome: boolean): Promise<AwaitJoinReply | undefined>;
}

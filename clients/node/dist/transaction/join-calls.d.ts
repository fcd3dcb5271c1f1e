import type { SharedState } from '../branch/shared-state.js';
import type { Links } from '../branch/links.js';
import { type AwaitJoinReply, type FinishJoinReply, type FinishJoinRequest, type StartJoinReply, type StartJoinRequest } from '../generated/messages.js';
import type { Answer } from '../transport/coordinators.js';
import { type Outcome } from '../values/outcome.js';
import type { Receipt } from '../values/receipts.js';
import type { Signal } from '../values/signal.js';
import type { Draft } from '../wire/codec.js';
export type JoinResult = Draft<Pick<FinishJoinRequest, 'result' | 'resultDropped'>>;
export declare const continues: (reply: FinishJoinReply | undefined) => reply is FinishJoinReply;
export declare class JoinCalls {
    #private;
    readonly state: SharedState;
    readonly links: Links;
    readonly collected: boolean;
    /** Set once the leader has confirmed that the join has succeeded or was undone, or by `presumeSuccess`. */
    receipt: Receipt | undefined;
    readonly joinId: `${string}-${string}-${string}-${string}-${string}`;
    /** `collected`: the caller accounts for this join. */
    constructor(state: SharedState, links: Links, collected?: boolean);
    /** Undefined: the leader is too old to track joins. */
    start(request: Draft<StartJoinRequest>): Promise<StartJoinReply | undefined>;
    finish(request: Draft<FinishJoinRequest>): Promise<Answer<FinishJoinReply>>;
    /** For a join with effects whose FinishJoin is in flight. */
    presumeSuccess(): void;
    /** Reports that all work of the join was rolled back. `parked` is as in FinishJoin. Never rejects. */
    undo(error: unknown, parked: readonly string[]): Promise<void>;
    /** Aborts the transaction. Never rejects, not even if the client was closed. */
    abort(error: unknown, forMs?: number): Promise<Outcome>;
    /** Undefined: the leader has not reported an outcome. Never rejects. */
    awaitOutcome(signal: Signal): Promise<AwaitJoinReply | undefined>;
    /** For a parking. Undefined: the leader has sent neither an order nor an outcome in time. Never rejects. */
    awaitOrder(signal: Signal): Promise<AwaitJoinReply | undefined>;
    /** Leaves these branches to the agents. If the call fails, they wait for the grace period. Never rejects. */
    release(released: readonly string[]): Promise<void>;
}

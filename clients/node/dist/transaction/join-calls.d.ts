import type { SharedState } from '../branch/shared-state.js';
import type { Links } from '../branch/links.js';
import { type AwaitJoinReply, type FinishJoinReply, type FinishJoinRequest, type StartJoinReply, type StartJoinRequest } from '../generated/messages.js';
import type { Answer } from '../transport/coordinators.js';
import type { Signal } from '../values/signal.js';
import type { Draft } from '../wire/codec.js';
export type JoinResult = Draft<Pick<FinishJoinRequest, 'result' | 'resultDropped'>>;
export declare class JoinCalls {
    #private;
    readonly state: SharedState;
    readonly links: Links;
    readonly joinId: `${string}-${string}-${string}-${string}-${string}`;
    constructor(state: SharedState, links: Links);
    /** Undefined: the leader is too old to track joins. */
    start(request: Draft<StartJoinRequest>): Promise<StartJoinReply | undefined>;
    finish(request: Draft<FinishJoinRequest>): Promise<Answer<FinishJoinReply>>;
    /** Aborts the transaction. */
    fail(error: unknown, forMs: number): Promise<Answer<FinishJoinReply>>;
    /** Undefined: the leader has not reported an outcome. Never rejects. */
    awaitOutcome(signal: Signal): Promise<AwaitJoinReply | undefined>;
    /** Leaves these branches to the agents. If the call fails, they wait for the grace period. Never rejects. */
    release(released: readonly string[]): Promise<void>;
}

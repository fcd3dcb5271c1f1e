import type { Fate } from '../branch/fate.js';
import type { Links } from '../branch/links.js';
import { type FinishJoinReply, type FinishJoinRequest, type StartJoinReply, type StartJoinRequest } from '../generated/messages.js';
import type { Answer } from '../transport/coordinators.js';
import type { Draft } from '../wire/codec.js';
export type JoinResult = Draft<Pick<FinishJoinRequest, 'result' | 'resultDropped'>>;
export declare class JoinCalls {
    #private;
    readonly fate: Fate;
    readonly links: Links;
    constructor(fate: Fate, links: Links);
    /** Undefined: the leader is too old to track joins. */
    start(request: Draft<StartJoinRequest>): Promise<StartJoinReply | undefined>;
    finish(result: JoinResult): Promise<Answer<FinishJoinReply>>;
    /** Aborts the transaction. */
    fail(error: unknown, forMs: number): Promise<Answer<FinishJoinReply>>;
}

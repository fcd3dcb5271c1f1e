import type { SharedState } from '../branch/shared-state.js';
import type { Links } from '../branch/links.js';
import { type GetReply, type GetRequest } from '../generated/messages.js';
import { type Outcome } from '../values/outcome.js';
/** Undefined: the outcome, or the end of a vanished branch, is not known yet. */
export declare function verdictIn({ transaction }: GetReply, { vanished }: SharedState): Outcome | undefined;
/** The agent must not interpret the absence of a vanished branch as this client's commit. */
export declare const verdictRequest: ({ gtrid, vanished }: SharedState) => GetRequest;
/** Never rejects. */
export declare function awaitVerdict(state: SharedState, { coordinators, commitForMs }: Links): Promise<Outcome>;

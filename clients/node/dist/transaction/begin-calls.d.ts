import type { Links } from '../branch/links.js';
import type { TemplateOffer } from '../branch/templates.js';
import { type BeginReply } from '../generated/messages.js';
import type { Begun } from '../transport/begun-ahead.js';
import { type Coordinators } from '../transport/coordinators.js';
import { type Failure } from '../transport/failure.js';
import { AssentError } from '../values/errors.js';
import type { Signal } from '../values/signal.js';
import type { BeginPlan } from './begin-plan.js';
export interface Obtained {
    readonly plan: BeginPlan;
    /** The plan's kind at that time. It changes if a session loses its mark. */
    readonly kind: string | undefined;
    readonly begun: Begun;
    readonly remainingMs: number;
    /** The coordinator's reply to that header. */
    readonly traceparent: string;
    /** Its Commit should begin the next transaction of the same plan. */
    readonly again: boolean;
}
/** Takes a transaction that was begun ahead, or calls Begin. Rejects with an AssentError, or Interrupted. */
export declare function obtain(plan: BeginPlan, forMs: number, signal: Signal | undefined): Promise<Obtained>;
/** Expands the templates of a reply. If that fails, it discards the transaction and throws. */
export declare function readBegun({ ahead, coordinators: { disruptions } }: Links, offer: TemplateOffer, reply: BeginReply, since: number, chain: number): Begun;
export declare function beginError(failure: Failure, clientKey?: string): AssentError;
/** Ends transactions that have done no work. */
export declare function discard(coordinators: Coordinators, unused: readonly Begun[]): Promise<void>;

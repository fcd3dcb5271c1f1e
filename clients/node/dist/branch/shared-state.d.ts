import type { AbortCause, Ticket } from '../generated/messages.js';
import { AbortedError } from '../values/errors.js';
import { type Abort } from '../values/outcome.js';
import { type Signal } from '../values/signal.js';
import type { Deadline } from '../values/time.js';
import { Rollbacks } from './rollbacks.js';
import { ServiceCalls } from './service-calls.js';
/** How this process obtained the transaction. */
export type Origin = 'begun' | 'committed-before' | 'joined';
/** A failure after which the transaction can only roll back. */
export interface Doom {
    readonly as: AbortCause;
    readonly error: unknown;
}
/** The error for an abort, with the coordinator's cause and message. */
export declare function toldAbort(gtrid: string, told: Abort, cause?: unknown): AbortedError;
export declare class SharedState {
    #private;
    gtrid: string;
    deadline: Deadline;
    readonly origin: Origin;
    /** Commit or Rollback was called. */
    ended: boolean;
    isSnapshot: boolean;
    /** The application has read the context, with which it can call other services at any later time. */
    contextWasRead: boolean;
    readonly rollbacks: Rollbacks;
    readonly calls: ServiceCalls;
    /** The resource whose branch was ended by a local COMMIT or ROLLBACK. */
    escapedIn: string | undefined;
    /** The prepared branches that no longer existed when this client tried to commit them. */
    readonly vanished: {
        readonly gid: string;
        readonly resource: string;
    }[];
    readonly tickets: Map<string, Ticket>;
    constructor(gtrid: string, token: string, deadline: Deadline, origin: Origin, signal: AbortSignal | undefined);
    /** The secret that permits a join; empty without an access policy. */
    get token(): string;
    protected identify(gtrid: string, token: string): void;
    /** Cancels running calls. It is aborted by the caller's signal, or when the transaction is abandoned. */
    get signal(): Signal;
    stop(reason: unknown): void;
    forgetSignal(): void;
    /** Marks the transaction as rollback-only. Only the first failure is recorded. */
    doom(as: AbortCause, error: unknown): void;
    expire(hint?: string): void;
    /** Prevents the commit if the application has ignored a failed call. */
    checkAccount(): void;
    get doomed(): Doom | undefined;
    /** Throws unless the transaction accepts work. */
    checkTakesWork(): void;
    /** The error for ABORTED. `told` is the abort that a coordinator reported. If it is unset, no coordinator has
     * confirmed the abort, but Commit was not sent and never will be. The local cause takes precedence if it is more
     * specific: the coordinator does not know why Rollback was called, and sees only the consequence of a failed
     * statement. */
    abortedError(told: Abort | undefined): AbortedError;
}

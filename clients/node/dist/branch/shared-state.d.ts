import type { AbortCause, Ticket } from '../generated/messages.js';
import { AbortedError } from '../values/errors.js';
import { type Abort } from '../values/outcome.js';
import { type Signal } from '../values/signal.js';
import type { Deadline } from '../values/time.js';
import { Rollbacks } from './rollbacks.js';
import { ServiceCalls } from './service-calls.js';
/** How this process came to the transaction. */
export type Origin = 'begun' | 'committed-before' | 'joined';
/** A failure after which the transaction can only roll back. */
export interface Doom {
    readonly as: AbortCause;
    readonly error: unknown;
}
/** The error for an abort, in the coordinator's words. */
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
    /** The prepared branches that were gone when this client came to commit them. */
    readonly vanished: {
        readonly gid: string;
        readonly resource: string;
    }[];
    readonly tickets: Map<string, Ticket>;
    constructor(gtrid: string, token: string, deadline: Deadline, origin: Origin, signal: AbortSignal | undefined);
    /** The secret that permits a join; empty without an access policy. */
    get token(): string;
    protected identify(gtrid: string, token: string): void;
    /** Ends what is under way: given by the caller's signal, or when the transaction is given up. */
    get signal(): Signal;
    stop(reason: unknown): void;
    forgetSignal(): void;
    /** The first failure that dooms it is kept. */
    doom(as: AbortCause, error: unknown): void;
    expire(hint?: string): void;
    /** Prevents the commit if the application has ignored a failed call. */
    checkAccount(): void;
    get doomed(): Doom | undefined;
    /** Throws, unless the transaction takes work. */
    checkTakesWork(): void;
    /** The error for ABORTED. `told`: by a coordinator; without, none has heard of it yet, but Commit was not sent and
     * will not be. The coordinator knows at most that Rollback was called; what made this
     * package call it is known here. A refused statement explains more than what came of it there. */
    abortedError(told: Abort | undefined): AbortedError;
}

import { status, type ServiceError } from '@grpc/grpc-js';
import { type Reason } from '../generated/messages.js';
import { AssentError, type ErrorDetails } from '../values/errors.js';
export interface Failure {
    readonly code: status;
    readonly message: string;
    /** The server itself said so (with an ErrorDetail, or by a code that only servers use), or it was never reached.
     * Otherwise the error comes from the way there and back, and the request may or may not have had its effect. */
    readonly clear: boolean;
    readonly neverSent: boolean;
    readonly reason: Reason;
    readonly retryDelayMs: number;
    readonly leader: string;
    readonly gtrid: string;
}
/** An error as gRPC reports it. `detail` is an encoded ErrorDetail. */
export declare function serviceError(code: number, details: string, detail?: Buffer): ServiceError;
/** `doing` says what was tried and where; it begins the message. */
export declare function toFailure(error: ServiceError, doing: string): Failure;
/** Of a call to an agent: the answer was lost on the way, or says to come back. */
export declare function isPassing({ code, clear }: Failure): boolean;
/** Begin may be repeated after an unclear answer: it costs an id, and what it began ends at its
 * deadline. */
export declare const mayBeginAgain: ({ code }: Failure) => boolean;
/** Commit, Rollback and Get: anything unforeseen leaves the outcome in doubt, so ask again, unless the
 * request itself is at fault. */
export declare const mayAskAgain: ({ code }: Failure) => boolean;
export declare const isDenied: ({ code }: Failure) => boolean;
/** The error for work in a transaction that the access policy has denied. */
export declare const deniedWork: ({ message }: Failure, place: Pick<ErrorDetails, 'gtrid' | 'resource'>) => AssentError;
/** The error for a failed call to a coordinator. */
export declare function toError(failure: Failure, gtrid?: string): AssentError;

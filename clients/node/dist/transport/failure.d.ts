import { status, type ServiceError } from '@grpc/grpc-js';
import { type Reason } from '../generated/messages.js';
import { AssentError, type ErrorDetails } from '../values/errors.js';
export interface Failure {
    readonly code: status;
    readonly message: string;
    /** The server itself returned the error (with an ErrorDetail, or a code that only servers use), or was never reached.
     * Otherwise it is a transport error, and the request may or may not have taken effect. */
    readonly clear: boolean;
    readonly neverSent: boolean;
    readonly reason: Reason;
    readonly retryDelayMs: number;
    readonly leader: string;
    readonly gtrid: string;
}
/** An error as gRPC reports it. `detail` is an encoded ErrorDetail. */
export declare function serviceError(code: number, details: string, detail?: Buffer): ServiceError;
/** `doing` names the operation and the server; it begins the message. */
export declare function toFailure(error: ServiceError, doing: string): Failure;
/** Whether a failed call to an agent is transient: the reply was lost, or the agent asks for a retry. */
export declare function isPassing({ code, clear }: Failure): boolean;
/** Begin may be retried after an ambiguous failure: that uses another id, and any transaction that it began expires at
 * its deadline. */
export declare const mayBeginAgain: ({ code }: Failure) => boolean;
/** Commit, Rollback and Get: any unexpected error leaves the outcome unknown, so retry unless the request itself is
 * invalid. */
export declare const mayAskAgain: ({ code }: Failure) => boolean;
export declare const isDenied: ({ code }: Failure) => boolean;
/** The error for work in a transaction that the access policy has denied. */
export declare const deniedWork: ({ message }: Failure, place: Pick<ErrorDetails, 'gtrid' | 'resource'>) => AssentError;
/** The error for a failed call to a coordinator. */
export declare function toError(failure: Failure, gtrid?: string): AssentError;

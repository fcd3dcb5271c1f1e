import type { AbortCause, BranchRefusal, StatementError as StatementErrorMessage } from '../generated/messages.js';
import { AssentError } from '../values/errors.js';
import type { Signal } from '../values/signal.js';
import type { Deadline } from '../values/time.js';
import { type Failure } from './failure.js';
export interface WorkFailure {
    readonly error: AssentError;
    /** Set: the transaction can only roll back, and a commit will name this. */
    readonly dooms?: AbortCause;
}
/** The transaction for which an agent is called. */
export interface Caller {
    readonly gtrid: string;
    readonly deadline: Deadline;
    readonly signal: Signal;
}
/** Where it happened, for the error. */
export interface Place {
    readonly gtrid: string;
    readonly resource: string;
}
/** Of a call that was not answered with success in the end. `unclear`: some try may have had its effect,
 * so nothing short of an answer is harmless. */
export declare function readFailure(failure: Failure, unclear: boolean, retriedMs: number, place: Place): WorkFailure;
/** Of a statement that a database refused, or of a branch that votes no. */
export declare function readRefusal(refusal: StatementErrorMessage | BranchRefusal, place: Place): WorkFailure;

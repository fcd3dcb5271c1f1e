import type { AbortCause, BranchRefusal, StatementError as StatementErrorMessage } from '../generated/messages.js';
import { AssentError } from '../values/errors.js';
import type { Signal } from '../values/signal.js';
import type { Deadline } from '../values/time.js';
import { type Failure } from './failure.js';
export interface WorkFailure {
    readonly error: AssentError;
    /** If set, the transaction can only roll back, and a commit will report this cause. */
    readonly dooms?: AbortCause;
}
/** The transaction for which an agent is called. */
export interface Caller {
    readonly gtrid: string;
    readonly deadline: Deadline;
    readonly signal: Signal;
}
/** The transaction and resource to name in the error. */
export interface Place {
    readonly gtrid: string;
    readonly resource: string;
}
/** Classifies a call that has finally failed. `unclear`: an attempt may have taken effect, so no failure is
 * harmless. */
export declare function readFailure(failure: Failure, unclear: boolean, retriedMs: number, place: Place): WorkFailure;
/** Classifies a statement that a database rejected, or a branch that votes no. */
export declare function readRefusal(refusal: StatementErrorMessage | BranchRefusal, place: Place): WorkFailure;

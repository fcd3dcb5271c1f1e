// The state of a transaction that its branches share: whether it accepts work, and why it cannot commit.
import {setMaxListeners} from 'node:events';
import type {AbortCause, Ticket} from '../generated/messages.js';
import {AbortedError, AssentError, isAccessDenied, messageOf} from '../values/errors.js';
import {isTransientAbort, type Abort} from '../values/outcome.js';
import {Stop, type Signal} from '../values/signal.js';
import type {Deadline} from '../values/time.js';
import {Rollbacks} from './rollbacks.js';
import {ServiceCalls} from './service-calls.js';

/** How this process obtained the transaction. */
export type Origin =
  | 'begun'
  | 'committed-before'  // Begin found its client key committed.
  | 'joined';  // Another process began it, and ends it.

/** A failure after which the transaction can only roll back. */
export interface Doom {
  readonly as: AbortCause;  // The abort cause that a commit will report.
  readonly error: unknown;
}

// Explanations for aborts that the coordinator reports without a message.
const EXPLAINED: Partial<Record<AbortCause, string>> = {
  PRESUMED: 'the coordinator that began it restarted or lost leadership before the decision',
  DEADLINE_PASSED: 'the work took longer than timeoutMs',
  CLIENT_ROLLBACK: 'rollback was called',
};

/** The error for an abort, with the coordinator's cause and message. */
export function toldAbort(gtrid: string, told: Abort, cause?: unknown): AbortedError {
  const where = told.resource && ` by ${told.resource}`;
  const reason = told.branchCause === 'UNSPECIFIED' ? told.reason : `${told.reason} ${told.branchCause}`;
  const message = `transaction ${gtrid} was aborted${where}: ` +
    [reason, told.databaseCode, told.message || EXPLAINED[told.reason]].filter(Boolean).join(': ');
  return new AbortedError(message, told.reason, {...told, gtrid, retryable: isTransientAbort(told), cause});
}

export class SharedState {
  /** Commit or Rollback was called. */
  ended = false;
  isSnapshot = false;
  /** The application has read the context, with which it can call other services at any later time. */
  contextWasRead = false;
  readonly rollbacks = new Rollbacks();
  readonly calls = new ServiceCalls(this.rollbacks, () => {
    if (this.ended) return;
    this.doom('CLIENT_ROLLBACK', new AssentError('ABORTED', 'a rollback to a savepoint cannot undo a call to another ' +
      'service: make the call before the savepoint, or after its release', {gtrid: this.gtrid}));
  });
  /** The resource whose branch was ended by a local COMMIT or ROLLBACK. */
  escapedIn: string | undefined;
  /** The prepared branches that no longer existed when this client tried to commit them. */
  readonly vanished: {readonly gid: string; readonly resource: string}[] = [];
  readonly tickets = new Map<string, Ticket>();
  #doom: Doom | undefined;
  // Private, so that console.log does not show it.
  #token: string;
  readonly #stop = new Stop();
  readonly #signal: AbortSignal | undefined;
  readonly #forward = (): void => { this.stop(this.#signal?.reason); };

  constructor(public gtrid: string, token: string, public deadline: Deadline, readonly origin: Origin,
    signal: AbortSignal | undefined) {
    this.#token = token;
    this.#signal = signal;
    if (!signal) return;
    // Many transactions may share one signal, such as a shutdown signal.
    setMaxListeners(0, signal);
    if (signal.aborted) this.#forward();
    else signal.addEventListener('abort', this.#forward, {once: true});
  }

  /** The secret that permits a join; empty without an access policy. */
  get token(): string { return this.#token; }

  protected identify(gtrid: string, token: string): void {
    this.gtrid = gtrid;
    this.#token = token;
  }

  /** Cancels running calls. It is aborted by the caller's signal, or when the transaction is abandoned. */
  get signal(): Signal { return this.#stop; }
  stop(reason: unknown): void { this.#stop.abort(reason); }
  forgetSignal(): void { this.#signal?.removeEventListener('abort', this.#forward); }

  /** Marks the transaction as rollback-only. Only the first failure is recorded. */
  doom(as: AbortCause, error: unknown): void { this.#doom ??= {as, error}; }
  expire(hint = ''): void {
    this.doom('DEADLINE_PASSED', new AssentError('NOT_ACTIVE', `the work took longer than timeoutMs${hint}`,
      {gtrid: this.gtrid, retryable: true}));
  }
  /** Prevents the commit if the application has ignored a failed call. */
  checkAccount(): void {
    const call = this.calls.account.ignored;
    if (!call) return;
    const how = call.status === undefined ? 'got no reply' : `has failed with status ${call.status}`;
    this.doom('CLIENT_ROLLBACK', new AssentError('ABORTED', `a call to ${call.host} ${how}: throw, retry it with an ` +
      'idempotency key, or pass its response or error to acknowledge()', {gtrid: this.gtrid}));
  }
  get doomed(): Doom | undefined { return this.#doom; }

  /** Throws unless the transaction accepts work. */
  checkTakesWork(): void {
    const {gtrid} = this;
    if (this.origin === 'committed-before') {
      throw new AssentError('NOT_ACTIVE', `transaction ${gtrid} has already committed with this client ` +
        'key: there is nothing to do', {gtrid});
    }
    if (this.ended) {
      throw new AssentError('NOT_ACTIVE', `transaction ${gtrid} accepts no more work: commit or rollback ` +
        'was called; begin another', {gtrid});
    }
    if (this.#doom) {
      throw new AssentError('NOT_ACTIVE', `transaction ${gtrid} can only roll back now: ` +
        messageOf(this.#doom.error), {gtrid, cause: this.#doom.error});
    }
  }

  /** The error for ABORTED. `told` is the abort that a coordinator reported. If it is unset, no coordinator has
   * confirmed the abort, but Commit was not sent and never will be. The local cause takes precedence if it is more
   * specific: the coordinator does not know why Rollback was called, and sees only the consequence of a failed
   * statement. */
  abortedError(told: Abort | undefined): AbortedError {
    const doom = this.#doom;
    const ours = !told || doom && (told.reason === 'CLIENT_ROLLBACK' || told.reason === 'UNSPECIFIED' ||
      isAccessDenied(doom.error) || (doom.as === 'DEADLINE_PASSED' && told.reason === doom.as) ||
      (doom.as === 'BRANCH_VOTED_NO' && ['PRESUMED', 'BRANCH_LOST', 'BRANCH_VOTED_NO'].includes(told.reason)));
    if (!ours) return toldAbort(this.gtrid, told, doom?.error);
    const error = doom?.error instanceof AssentError ? doom.error : undefined;
    return new AbortedError(
      `transaction ${this.gtrid} ${told ? 'was' : 'will be'} rolled back: ` +
      (doom ? messageOf(doom.error) : 'rollback was called'), doom?.as ?? 'CLIENT_ROLLBACK', {
        gtrid: this.gtrid,
        resource: error?.resource,
        branchCause: error?.branchCause,
        databaseCode: error?.errno === undefined ? error?.sqlState : `${error.errno}/${error.sqlState ?? ''}`,
        retryable: error?.retryable ?? false,
        cause: doom?.error,
      });
  }
}

// Decides which transaction a call on a connection belongs to.
import {findScope, type LocalCall, type ScopeOwner} from '../values/scope.js';
import {nextTick} from '../values/timers.js';

export type StatementKind =
  | 'begin' | 'commit' | 'rollback'
  | 'savepoint'
  | 'rollback-to'  // ROLLBACK TO SAVEPOINT.
  | 'set-transaction'
  | 'set-default'  // Sets the isolation level or access mode of the session's later transactions.
  | 'forbidden'  // Ends the transaction, and has no savepoint equivalent.
  | 'setting'  // Any other SET.
  | 'read'  // Known to have no side effect.
  | 'select'  // A query that may lock rows or call a function.
  | 'write'
  | 'protocol';  // A command that runs no SQL, such as a ping.

/** One call of the application on a connection. Exactly one of `start`, `succeed` and `fail` is called, except that
 * `fail` may follow a `start` that never finishes. */
export interface Operation {
  readonly sql: string;
  /** The parameters of pg. */
  readonly values?: unknown;
  /** Unset: derived from `sql`. */
  readonly kind?: StatementKind | undefined;
  /** The application may have seen the end of its rows before the driver has finished it. */
  readonly streams?: boolean;
  /** It runs under a savepoint of its own, so that a failure undoes only this statement. */
  readonly keepOnError?: boolean;
  /** It has the form in which Prisma's adapter sends every statement. */
  readonly fromPrisma?: boolean;
  /** Passes it to the driver, and calls `done` before the application receives the result. */
  start(done: (error?: unknown) => void): void;
  /** Reports success without running it. */
  succeed(): void;
  fail(error: unknown): void;
}

export interface Recipient { submit(operation: Operation): void }

/** Fails every call with the error that `refusal` returns. */
export const refusing = (refusal: () => unknown): Recipient => ({submit: (operation) => {
  const error = refusal();
  nextTick(() => { operation.fail(error); });
}});

/** One checkout from a pool. All borrowers of a transaction share its one connection to that database. */
export interface Borrower extends Recipient {
  readonly localCalls: readonly LocalCall[];
  /** Its local transaction is read-only. */
  readOnly: boolean;
  /** `discard`: the pool must not lend the connection after the transaction. */
  release(discard?: boolean): void;
  /** Prevents the commit, and discards the connection. */
  abort(why: string): void;
}

export const CLOSED = 'the application closed the connection before the transaction ended';
export const KNEX_TIMEOUT = 'a statement timed out in Knex, and could still have taken effect';

/** The connections that are enlisted, each with the recipient of calls that are made directly on it. */
export const enlisted = new WeakMap<object, Recipient>();

/** Connections that an attached or managed pool has lent outside a transaction, each with the check against use inside
 * one. */
export const lentOutside = new WeakMap<object, (sql: string | undefined) => Recipient | undefined>();

type Caller = Recipient | 'unguarded' | undefined;
let caller: Caller;

/** Attributes the driver calls that `work` makes synchronously. */
export function callAs<T>(who: Caller, work: () => T): T {
  const previous = caller;
  caller = who;
  try {
    return work();
  } finally {
    caller = previous;
  }
}

interface Routes extends ScopeOwner { readonly recipients: ReadonlyMap<object, Recipient> }

/** Undefined: the call belongs to no transaction. The scope has priority over the connection's current transaction,
 * so that late work cannot reach the next one. `sql` is unset if the call runs no statement. */
export function recipientFor(connection: object, sql?: string): Recipient | undefined {
  if (caller) return caller === 'unguarded' ? undefined : caller;
  return findScope<Routes>((one) => one.recipients.has(connection))?.enlistments.recipients.get(connection) ??
    enlisted.get(connection) ?? lentOutside.get(connection)?.(sql);
}

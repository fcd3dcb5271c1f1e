// Prisma collects the calls of `findUnique` and of `$transaction([...])` for one tick, and sends them in the context of
// the first caller. On an attached pool they would run in another request's transaction, or in none. Their SQL is that
// of any other call, so only the statements of interactive transactions are admitted.
import type {Borrower, Operation, StatementKind} from '../drivers/borrower.js';
import {nextTick, queueMicrotask} from '../values/timers.js';

export const PRISMA_REFUSED = "Prisma can run a call in another request's context, so an attached or enlisted " +
  'pool accepts only the calls of $transaction(async (tx) => ...): use that, or client.scope({resource: prisma}, ' +
  'work) and client.manage(pool). If this query is not from Prisma, pass its values only as the second argument';

export class PrismaCheckouts {
  /** For each checkout in a local transaction: whether a tick has passed since BEGIN. The statements of an array follow
   * BEGIN at once, but Prisma delays each call of an interactive transaction to the next tick. */
  readonly #waited = new Map<Borrower, boolean>();

  /** Call it when the statement is submitted. Undefined: it is refused. */
  admit(borrower: Borrower, operation: Operation, kind: StatementKind): Operation | undefined {
    const waited = this.#waited.get(borrower);
    if (kind === 'begin' || (kind === 'set-transaction' && waited === false)) {
      const noteTick = (): void => { if (this.#waited.has(borrower)) this.#waited.set(borrower, true); };
      return {...operation, succeed: () => {
        this.#waited.set(borrower, false);
        queueMicrotask(() => { nextTick(noteTick); });
        operation.succeed();
      }};
    }
    if (kind !== 'commit' && kind !== 'rollback') return waited ? operation : undefined;
    this.#waited.delete(borrower);
    return operation;
  }
}

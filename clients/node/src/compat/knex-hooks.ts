// Applications attach commit hooks to Knex's `trx.executionPromise`. On an attached instance it resolves when a
// savepoint is released, so this makes its callbacks wait for the global outcome. Code that awaits it must continue at
// once instead, because the transaction may be waiting for that code.
import {transactionOf, type SharedPool} from '../integrations/pools/shared-pool.js';
import type {CommitHooks} from '../transaction/commit-hooks.js';
import {AssentError} from '../values/errors.js';
import {ignore, patch, type Method} from '../values/patch.js';
import {inLocalCall, outside} from '../values/scope.js';
import {finishesWithin} from '../values/time.js';
import {warn} from '../values/warnings.js';

// A transaction that is still open after this time may be waiting for a framework's hook.
const HOOK_WAIT_MS = 5000;

interface KnexTransaction {
  readonly executionPromise: Promise<unknown>;
  readonly client: {acquireConnection(): Promise<object>};
  isCompleted(): boolean;
}

type Reaction<From, To> = ((value: From) => To | PromiseLike<To>) | null | undefined;

/** `await` and `Promise.all` subscribe with anonymous built-in functions. */
const resumesWaiter = (callback: unknown): boolean => typeof callback === 'function' && callback.name === '' &&
  Function.prototype.toString.call(callback).includes('[native code]');

/** Undefined: the hook that waits for the outcome must run now, because the transaction may be waiting for it. */
async function outcomeUnlessAwaited(hooks: CommitHooks, awaited: Promise<undefined>): Promise<boolean | undefined> {
  const {state} = hooks;
  const committed = hooks.committed();
  const waitMs = Math.min(HOOK_WAIT_MS, state.deadline.left / 2);
  const isAwaited = await finishesWithin(Promise.race([awaited, committed]), waitMs);
  if (state.ended) return committed;
  if (isAwaited) return undefined;
  if (state.doomed) return false;
  warn(`a callback of Knex's executionPromise runs before the outcome of transaction ${state.gtrid}, which may be ` +
    'waiting for it: use tx.afterCommit for a commit hook, and await for anything else');
  return undefined;
}

/** A promise of a hook's chain. */
class Link<T> extends Promise<T> {
  hook!: Hook;

  static override get [Symbol.species](): PromiseConstructor { return Promise; }

  override then<A = T, B = never>(fulfilled?: Reaction<T, A>, rejected?: Reaction<unknown, B>): Promise<A | B> {
    const {hook} = this;
    if (!resumesWaiter(fulfilled)) return hook.link(super.then(hook.bind(fulfilled), hook.bind(rejected)));
    hook.awaited.resolve(undefined);
    return super.then(fulfilled, rejected);
  }

  /** The inherited method would look like a waiter. */
  override finally(callback?: (() => unknown) | null): Promise<T> {
    return this.then(async (value) => {
      await callback?.();
      return value;
    }, async (error: unknown) => {
      await callback?.();
      throw error;
    });
  }

  markHandled(): void { void super.then(undefined, ignore); }
}

/** One chain of callbacks on `executionPromise`. */
class Hook {
  readonly awaited = Promise.withResolvers<undefined>();
  readonly #links: Link<unknown>[] = [];
  #afterEnd = false;

  link<T>(promise: Promise<T>): Promise<T> {
    const link = new Link<T>((resolve) => { resolve(promise); });
    link.hook = this;
    this.#links.push(link);
    return link;
  }

  /** A callback keeps the asynchronous context of its registration, whose transaction refuses late statements. */
  bind<From, To>(callback: Reaction<From, To>): Reaction<From, To> {
    return typeof callback === 'function' ?
      (value) => this.#afterEnd ? outside(() => callback(value)) : callback(value) : undefined;
  }

  async follow(trx: KnexTransaction, local: Promise<unknown>): Promise<unknown> {
    const value = await local;
    const tx = transactionOf(await trx.client.acquireConnection());
    const committed = tx && await outcomeUnlessAwaited(tx.hooks, this.awaited.promise);
    this.#afterEnd = committed !== undefined;
    if (committed !== false) return value;
    // The transaction has its own error, so a hook without a handler must not end the process.
    for (const link of this.#links) link.markHandled();
    throw new AssentError('NOT_ACTIVE', 'the transaction has aborted, or is not known to have committed');
  }
}

function deferHooks(trx: KnexTransaction): void {
  const local = trx.executionPromise;
  for (const method of ['then', 'finally'] as const) {
    patch(local, method, (original, args) => {
      if (trx.isCompleted() || resumesWaiter(args[0])) return original(...args);
      const hook = new Hook();
      return hook.link(hook.follow(trx, local))[method](...args as []);
    });
  }
}

export function patchKnex(client: object, shared: SharedPool): void {
  patch(client, 'transaction', (original, [container, ...rest]) => {
    const withHooks = (trx: KnexTransaction): unknown => {
      deferHooks(trx);
      return (container as Method)(trx);
    };
    const begin = (): unknown => original(shared.isShared() ? withHooks : container, ...rest);
    return resumesWaiter(container) ? inLocalCall(begin, true) : begin();
  });
}

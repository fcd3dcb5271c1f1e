// Applications attach commit hooks to Knex's `trx.executionPromise`. On an attached instance it resolves when a
// savepoint is released, so this makes its callbacks wait for the global outcome. Code that awaits it must continue at
// once instead, because the transaction may be waiting for that code.
import {AssentError} from '../../values/errors.js';
import {deferred, ignore, patch} from '../../values/patch.js';
import {outside} from '../../values/scope.js';
import {transactionOf} from './shared-pool.js';

export interface KnexTransaction {
  readonly executionPromise: Promise<unknown>;
  readonly client: {acquireConnection(): Promise<object>};
  isCompleted(): boolean;
}

type Reaction<From, To> = ((value: From) => To | PromiseLike<To>) | null | undefined;

/** `await` and `Promise.all` subscribe with anonymous built-in functions. */
const resumesWaiter = (callback: unknown): boolean => typeof callback === 'function' && callback.name === '' &&
  Function.prototype.toString.call(callback).includes('[native code]');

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
  readonly awaited = deferred<undefined>();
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
    const committed = await tx?.hooks.outcomeUnlessAwaited(this.awaited.promise);
    this.#afterEnd = committed !== undefined;
    if (committed !== false) return value;
    // The transaction has its own error, so a hook without a handler must not end the process.
    for (const link of this.#links) link.markHandled();
    throw new AssentError('NOT_ACTIVE', 'the transaction has aborted, or is not known to have committed');
  }
}

export function deferHooks(trx: KnexTransaction): void {
  const local = trx.executionPromise;
  for (const method of ['then', 'finally'] as const) {
    patch(local, method, (original, args) => {
      if (trx.isCompleted() || resumesWaiter(args[0])) return original(...args);
      const hook = new Hook();
      return hook.link(hook.follow(trx, local))[method](...args as []);
    });
  }
}

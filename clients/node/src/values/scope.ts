// Tracks the transaction that the running code belongs to, across promises, timers and callbacks.
import {AsyncLocalStorage} from 'node:async_hooks';
import type {Enlistments} from '../transaction/enlistments.js';
import type {Transaction} from '../transaction/transaction.js';
import {invalid} from './errors.js';

/** One call of a framework's transaction function. `owner` is the first borrower of a connection in it. */
export interface LocalCall { owner?: object }

export interface Scope {
  readonly tx: Transaction;
  readonly enlistments: Enlistments;
  readonly parent: Scope | undefined;
  /** Outermost first. */
  readonly localCalls: readonly LocalCall[];
}

const storage = new AsyncLocalStorage<Scope | undefined>();

export const inScope = <T>(tx: Transaction, enlistments: Enlistments, work: () => T): T =>
  storage.run({tx, enlistments, parent: storage.getStore(), localCalls: []}, work);

export function inLocalCall<T>(work: () => T): T {
  const scope = storage.getStore();
  return scope ? storage.run({...scope, localCalls: [...scope.localCalls, {}]}, work) : work();
}

/** The innermost enclosing scope that matches. */
export function findScope(matches: (enlistments: Enlistments) => boolean): Scope | undefined {
  let scope = storage.getStore();
  while (scope && (scope.enlistments.suspended || !matches(scope.enlistments))) scope = scope.parent;
  return scope;
}

export const nestedTransaction = ({tx}: Scope): Error => invalid('a transaction that begins inside transaction ' +
  `${tx.gtrid} would commit independently of it: work in currentTransaction(), or wrap the call in outside()`);

/** A socket keeps the scope in which it was opened, so pools must always be called through this function. */
export const unscoped = <T>(work: () => T): T => storage.run(undefined, work);

/** Runs `work` outside the current transaction: its statements use other connections and commit independently. */
export const outside = <T>(work: () => T | PromiseLike<T>): Promise<T> => unscoped(async () => await work());

/** The transaction or join whose function is running, if any. */
export const currentTransaction = (): Transaction | undefined => storage.getStore()?.tx;

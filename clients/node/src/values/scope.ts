// Tracks the transaction that the running code belongs to, across promises, timers and callbacks.
import {AsyncLocalStorage, AsyncResource} from 'node:async_hooks';
import {invalid} from './errors.js';
import type {Deadline} from './time.js';

/** One call of a framework's transaction function. `owner` is the first borrower of a connection in it. */
export interface LocalCall {
  owner?: object;
  /** The call returns the transaction, which another library may then keep in the asynchronous context. */
  readonly manual: boolean;
  /** In a joined request, outside any scope: the context before the framework has added its transaction. */
  readonly context: AsyncResource | undefined;
}

/** The connections of a transaction. Each layer extends this type with the members that it reads. */
export interface ScopeOwner { readonly suspended: boolean; readonly servesRequest: boolean }

export interface Scope<Owner extends ScopeOwner = ScopeOwner> {
  readonly tx: object;
  readonly enlistments: Owner;
  readonly parent: Scope | undefined;
  /** Outermost first. */
  readonly localCalls: readonly LocalCall[];
  /** The innermost member of `client.scope`. Its framework may still be checking out its connection. */
  readonly opening?: object;
  /** The value of `opening` when the function of a scope was last called. They differ in a framework's own code. */
  readonly entered?: object;
  /** The code serves a call that carries the header. A socket that it opens keeps this mark. */
  readonly intercepted?: boolean;
  /** The innermost nested scope. */
  readonly level?: object;
  /** By source: its resource and its transaction object in the enclosing calls of `client.scope`. */
  readonly objects?: ReadonlyMap<object, {readonly resource: string; readonly transaction: object}>;
  /** The resources of the innermost of these calls that names any. */
  readonly resources?: readonly string[];
  /** In the test mode: the resources that these calls have opened as read-only. */
  readonly readOnly?: readonly string[];
  /** By pool and by resource: the sources that got no connection. Each function reports a use, and returns the
   * error. */
  readonly unavailable?: ReadonlyMap<object | string, () => unknown>;
}

/** A call that `client.close` waits for. */
export interface Task {
  /** The wait ends at this time. */
  deadline: Deadline;
  /** The task whose code has started this one. */
  parent: Task | undefined;
  /** It has called `client.close`. */
  closes?: boolean;
}

// One storage for all, because each storage slows every promise.
const storage =
  new AsyncLocalStorage<{readonly scope?: Scope; readonly task?: Task; readonly mark?: object} | undefined>();

export const currentScope = (): Scope | undefined => storage.getStore()?.scope;
export const currentTask = (): Task | undefined => storage.getStore()?.task;

/** The mark of a plain transaction of a framework or a driver. A task, a scope and `outside` begin without one. */
export const currentMark = (): object | undefined => storage.getStore()?.mark;
export const withMark = <T>(mark: object, work: () => T): T => storage.run({...storage.getStore(), mark}, work);
/** Marks the rest of the running code, and everything that it starts or awaits. */
export function setMark(mark: object): void { storage.enterWith({...storage.getStore(), mark}); }

export const inTask = <T>(task: Task, work: () => T): T => storage.run({scope: currentScope(), task}, work);

const enter = <T>(scope: Scope | undefined, work: () => T): T => storage.run({scope, task: currentTask()}, work);

export const inScope = <T>(tx: Scope['tx'], enlistments: ScopeOwner, work: () => T): T =>
  enter({tx, enlistments, parent: currentScope(), localCalls: []}, work);

export function inLocalCall<T>(work: () => T, manual = false): T {
  const scope = currentScope();
  if (!scope) return work();
  const context = scope.enlistments.servesRequest && !scope.level ? new AsyncResource('assent.local') : undefined;
  const localCalls = [...scope.localCalls, {manual, context}];
  return storage.run({...storage.getStore(), scope: {...scope, localCalls}}, work);
}

/** Runs `work` in the current transaction, with these parts of its scope replaced. */
export function within<T>(parts: Omit<Scope, 'tx' | 'enlistments' | 'parent' | 'localCalls'>, work: () => T): T {
  const scope = currentScope();
  return enter(scope && {...scope, ...parts}, work);
}

/** The innermost enclosing scope that matches. */
export function findScope<Owner extends ScopeOwner>(matches: (owner: Owner) => boolean): Scope<Owner> | undefined {
  let scope = currentScope();
  while (scope && (scope.enlistments.suspended || !matches(scope.enlistments as Owner))) scope = scope.parent;
  return scope as Scope<Owner> | undefined;
}

export const nestedTransaction = (gtrid: string): Error => invalid('a transaction that begins inside transaction ' +
  `${gtrid} would commit independently of it: work in currentTransaction(), or wrap the call in outside()`);

/** Runs `work` with the application's storages as they were in `context`, and with the current transaction and task. */
export function inContext<T>(context: AsyncResource, work: () => T): T {
  const own = storage.getStore();
  return context.runInAsyncScope(() => storage.run(own, work));
}

/** A socket keeps the scope in which it was opened, so pools must always be called through this function. */
export const unscoped = <T>(work: () => T): T => storage.run(undefined, work);

/** Runs `work` outside the current transaction: its statements use other connections and commit independently. */
export const outside = <T>(work: () => T | PromiseLike<T>): Promise<T> => enter(undefined, async () => await work());

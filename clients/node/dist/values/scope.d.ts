import { AsyncResource } from 'node:async_hooks';
import type { Deadline } from './time.js';
/** One call of a framework's transaction function. `owner` is the first borrower of a connection in it. */
export interface LocalCall {
    owner?: object;
    /** The call returns the transaction, which another library may then keep in the asynchronous context. */
    readonly manual: boolean;
    /** In a joined request, outside any scope: the context before the framework has added its transaction. */
    readonly context: AsyncResource | undefined;
}
/** The connections of a transaction. Each layer extends this type with the members that it reads. */
export interface ScopeOwner {
    readonly suspended: boolean;
    readonly servesRequest: boolean;
}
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
    readonly objects?: ReadonlyMap<object, {
        readonly resource: string;
        readonly transaction: object;
    }>;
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
export declare const currentScope: () => Scope | undefined;
export declare const currentTask: () => Task | undefined;
/** The mark of a plain transaction of a framework or a driver. A task, a scope and `outside` begin without one. */
export declare const currentMark: () => object | undefined;
export declare const withMark: <T>(mark: object, work: () => T) => T;
/** Marks the rest of the running code, and everything that it starts or awaits. */
export declare function setMark(mark: object): void;
export declare const inTask: <T>(task: Task, work: () => T) => T;
export declare const inScope: <T>(tx: Scope['tx'], enlistments: ScopeOwner, work: () => T) => T;
export declare function inLocalCall<T>(work: () => T, manual?: boolean): T;
/** Runs `work` in the current transaction, with these parts of its scope replaced. */
export declare function within<T>(parts: Omit<Scope, 'tx' | 'enlistments' | 'parent' | 'localCalls'>, work: () => T): T;
/** The innermost enclosing scope that matches. */
export declare function findScope<Owner extends ScopeOwner>(matches: (owner: Owner) => boolean): Scope<Owner> | undefined;
export declare const nestedTransaction: (gtrid: string) => Error;
/** Runs `work` with the application's storages as they were in `context`, and with the current transaction and task. */
export declare function inContext<T>(context: AsyncResource, work: () => T): T;
/** A socket keeps the scope in which it was opened, so pools must always be called through this function. */
export declare const unscoped: <T>(work: () => T) => T;
/** Runs `work` outside the current transaction: its statements use other connections and commit independently. */
export declare const outside: <T>(work: () => T | PromiseLike<T>) => Promise<T>;

import type { Enlistments } from '../transaction/enlistments.js';
import type { Transaction } from '../transaction/transaction.js';
/** One call of a framework's transaction function. `owner` is the first borrower of a connection in it. */
export interface LocalCall {
    owner?: object;
}
export interface Scope {
    readonly tx: Transaction;
    readonly enlistments: Enlistments;
    readonly parent: Scope | undefined;
    /** Outermost first. */
    readonly localCalls: readonly LocalCall[];
}
export declare const inScope: <T>(tx: Transaction, enlistments: Enlistments, work: () => T) => T;
export declare function inLocalCall<T>(work: () => T): T;
/** The innermost enclosing scope that matches. */
export declare function findScope(matches: (enlistments: Enlistments) => boolean): Scope | undefined;
export declare const nestedTransaction: ({ tx }: Scope) => Error;
/** A socket keeps the scope in which it was opened, so pools must always be called through this function. */
export declare const unscoped: <T>(work: () => T) => T;
/** Runs `work` outside the current transaction: its statements use other connections and commit independently. */
export declare const outside: <T>(work: () => T | PromiseLike<T>) => Promise<T>;
/** The transaction or join whose function is running, if any. */
export declare const currentTransaction: () => Transaction | undefined;

import type { Transaction } from '../../transaction/transaction.js';
import type { Framework } from './frameworks.js';
export interface Participant {
    readonly resource: string;
    readonly framework: Framework;
    readonly options: object | undefined;
}
type Body<T> = (transactions: Record<string, object>, tx: Transaction) => T | PromiseLike<T>;
export declare class Members<T> {
    #private;
    readonly participants: readonly Participant[];
    readonly body: Body<T>;
    constructor(participants: readonly Participant[], body: Body<T>);
    /** Returns when every framework is waiting in COMMIT. In the test mode they have committed. */
    work(tx: Transaction): Promise<T>;
    /** The scope, or the join, has succeeded. Rejects with the error of a framework's hook. */
    succeed(): Promise<void>;
    /** Returns what the scope throws: the framework's own error if its database has refused to commit. */
    fail(error: unknown): Promise<unknown>;
}
export {};

import type { Level } from '../../branch/level.js';
import type { Transaction } from '../../transaction/transaction.js';
import type { Body, Participant } from './frameworks.js';
export declare class Members<T> {
    #private;
    readonly participants: readonly Participant[];
    readonly body: Body<T>;
    readonly level?: Level | undefined;
    /** `level` is set for a nested scope. */
    constructor(participants: readonly Participant[], body: Body<T>, level?: Level | undefined);
    /** Returns when every framework is waiting in COMMIT. In the test mode they have committed. */
    work(tx: Transaction): Promise<T>;
    /** Runs a nested scope to its end. Frameworks with hooks keep waiting in COMMIT for the outcome of `tx`. */
    workNested(tx: Transaction, level: Level, checkLimits: () => void): Promise<T>;
    /** The scope, or the join, has succeeded. Rejects with the error of a framework's hook. */
    succeed(): Promise<void>;
    /** Returns the error that the scope throws: the framework's own error if its database has refused to commit. */
    fail(error: unknown): Promise<unknown>;
}

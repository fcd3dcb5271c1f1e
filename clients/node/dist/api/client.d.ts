import { type Connections, type NoConnections } from '../branch/connections.js';
import { type BeginOptions } from '../transaction/begin-options.js';
import { type CommitOptions } from '../transaction/ending.js';
import { NamedLock, type LockOptions } from '../transaction/locks.js';
import { type Transaction } from '../transaction/transaction.js';
import type { PublishedMessage, PublishOptions } from '../values/message.js';
import { type Outcome } from '../values/outcome.js';
import type { AnyRow, Result } from '../values/rows.js';
import { type AskOptions, type AskResult } from './ask.js';
import { type BatchOptions, type ResourceStatement } from './batch.js';
import { type JoinOptions } from './join.js';
import { type Snapshot, type SnapshotOptions } from './snapshot.js';
export interface TransactionOptions<Own extends Connections = Connections> extends BeginOptions<Own>, CommitOptions {
    /** The maximum number of attempts. A transient error, such as a deadlock, starts a new transaction. Default: 1. */
    attempts?: number;
}
export interface RunOptions<Own extends Connections = Connections> extends BeginOptions<Own>, CommitOptions {
    /** No new attempt starts after this time. Default: 30 s. */
    retryForMs?: number;
}
export interface OutcomeOptions {
    /** How long to wait for an outcome that is not known yet. Default: 0. */
    waitMs?: number;
    signal?: AbortSignal;
}
type Work<Own extends Connections, T> = (tx: Transaction<Own>) => T | PromiseLike<T>;
export declare abstract class CoreClient {
    #private;
    /** Runs `work` in a transaction, commits, and returns its result. If `work` throws, the transaction is rolled back
     * and the error is rethrown. Throws AbortedError after an abort, and UnknownOutcomeError if no outcome arrived.
     *
     * If `clientKey` has already been committed, `work` is skipped and the result is undefined. */
    transaction<T>(work: Work<NoConnections, T>): Promise<T>;
    transaction<T, Own extends Connections = NoConnections>(options: TransactionOptions<Own> & {
        clientKey: string;
    }, work: Work<Own, T>): Promise<T | undefined>;
    transaction<T, Own extends Connections = NoConnections>(options: TransactionOptions<Own>, work: Work<Own, T>): Promise<T>;
    /** As `transaction`, but retries after transient errors for `retryForMs`, which outlasts a database switchover. */
    run<T>(work: Work<NoConnections, T>): Promise<T>;
    run<T, Own extends Connections = NoConnections>(options: RunOptions<Own> & {
        clientKey: string;
    }, work: Work<Own, T>): Promise<T | undefined>;
    run<T, Own extends Connections = NoConnections>(options: RunOptions<Own>, work: Work<Own, T>): Promise<T>;
    /** Runs the statements as one transaction, in one call to the coordinator, and returns their results. Retries as
     * `run` does, but after a lost reply only with `clientKey`. The result is undefined if that key was committed. */
    batch<Row = AnyRow>(statements: readonly ResourceStatement[], options?: BatchOptions & {
        clientKey?: undefined;
    }): Promise<Result<Row>[]>;
    batch<Row = AnyRow>(statements: readonly ResourceStatement[], options: BatchOptions): Promise<Result<Row>[] | undefined>;
    /** Begins a transaction for manual control: call `commit` or `rollback`, and finally `close`. */
    begin<Own extends Connections = NoConnections>(options?: BeginOptions<Own>, ...extra: never[]): Promise<Transaction<Own>>;
    /** Runs `work` on a read-only view of these resources, and returns its result. The view sees each transaction in all
     * of them or in none, and every one that was acknowledged before. It takes no row locks. */
    snapshot<T>(resources: readonly string[], work: (view: Snapshot) => T | PromiseLike<T>, options?: SnapshotOptions, ...extra: never[]): Promise<T>;
    /** Runs `work` in a caller's transaction; `context` is the request's `assent-transaction` header. Respond only after
     * this has resolved, so that the caller can commit. If `work` throws, the whole transaction is rolled back. */
    join<T, Own extends Connections = NoConnections>(context: string | undefined, work: Work<Own, T>, options?: JoinOptions<Own>, ...extra: never[]): Promise<T>;
    /** As `tx.publish`, in the scope, transaction or join whose function is running. Rejects if there is none. */
    publish(destination: string, payload: unknown, options?: PublishOptions, ...extra: never[]): Promise<string>;
    /** In the test mode: the messages of the committed transactions, oldest first. */
    publishedMessages(): PublishedMessage[];
    /** In the test mode: forgets those messages. */
    clearPublishedMessages(): void;
    /** Takes a named lock for this process. Inside a transaction, use `tx.lock`. */
    lock(name: string, options?: LockOptions, ...extra: never[]): Promise<NamedLock>;
    /** Runs a read-only query on several databases, as `assentctl ask` does. Rejects unless all of them answer. */
    ask<Row = AnyRow>(sql: string, options?: AskOptions): Promise<AskResult<Row>>;
    /** Returns the outcome of any process's transaction, without changing it. A transaction whose Commit never reached
     * the coordinator is ABORTED at its deadline. */
    outcomeOf(gtrid: string, options?: OutcomeOptions): Promise<Outcome>;
    /** Refuses new work, waits for running transactions, joins, held sessions and hooks, releases the named locks, and
     * disconnects. Called from a transaction's function, it disconnects after that transaction has ended. */
    close(): Promise<void>;
}
export {};

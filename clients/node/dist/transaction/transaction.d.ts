import { type BranchOptions } from '../branch/agent-branch.js';
import type { Connectable, Connections, Lent } from '../branch/connections.js';
import type { EnlistOptions } from '../branch/pool.js';
import { TRANSACTION_HEADER } from '../values/context.js';
import type { PublishOptions } from '../values/message.js';
import type { Outcome } from '../values/outcome.js';
import type { Parameter } from '../values/parameters.js';
import { type AnyRow, type Result, type RowStream } from '../values/rows.js';
import { type CommitOptions } from './ending.js';
import { type LockOptions } from './locks.js';
import { ServiceCall } from './manual-call.js';
export interface ExecuteOptions {
    /** A failure undoes only this statement. Use it for expected errors, such as a duplicate key. */
    keepOnError?: boolean;
    /** Prepares the branch after this statement, which saves a round trip at commit. */
    last?: boolean;
    /** The number of rows that the statement must change or return. Any other number prevents the commit. */
    expect?: number;
}
export interface BatchStatement extends Pick<ExecuteOptions, 'expect'> {
    sql: string;
    parameters?: readonly Parameter[];
}
/** A transaction across several databases. */
export declare class Transaction<Own extends Connections = Connections> {
    #private;
    /** The global transaction ID. Store it before the commit if another process may have to query the outcome. */
    get gtrid(): string;
    /** Makes a local transaction global, so that `gtrid`, `context` and `headers` can be read. A second database does
     * so by itself. If it fails, the transaction can only roll back. */
    promote(): Promise<void>;
    /** The W3C Trace Context header for child spans. Empty if the transaction began without one. */
    get traceparent(): string;
    /** A transaction with this `clientKey` has already committed: there is nothing to do. */
    get alreadyCommitted(): boolean;
    /** The time left until the transaction times out and is rolled back. Infinity while it has no timeout. */
    get remainingMs(): number;
    /** The value of the header `assent-transaction`, which a called service passes to `client.join`. With an access
     * policy it contains a secret: don't log it. */
    get context(): string;
    get headers(): {
        readonly [TRANSACTION_HEADER]: string;
    };
    /** Starts a call to another service with a library that the client does not intercept. `name` identifies that
     * service in errors. */
    startCall(name?: string): Promise<ServiceCall>;
    /** The enlisted connections by resource, including those checked out from pools. */
    get connections(): {
        readonly [Resource in keyof Own]: Lent<Own[Resource]>;
    };
    /** Runs one statement, with the database's placeholders: $1, $2 on PostgreSQL, ? on MariaDB and MySQL. If it fails,
     * the transaction can only roll back. */
    execute<Row = AnyRow>(resource: string, sql: string, parameters?: readonly Parameter[], options?: ExecuteOptions, ...extra: never[]): Promise<Result<Row>>;
    /** Runs several statements in one round trip, in order, and stops at the first that fails. */
    executeBatch<Row = AnyRow>(resource: string, statements: readonly BatchStatement[], options?: Pick<ExecuteOptions, 'last'>): Promise<Result<Row>[]>;
    /** As execute, for a result of any size: `for await (const row of tx.stream(...))`. */
    stream<Row = AnyRow>(resource: string, sql: string, parameters?: readonly Parameter[], ...extra: never[]): RowStream<Row>;
    /** Adds a message to a database's outbox, and returns its UUID. An agent delivers it after the commit. Bytes are
     * sent unchanged, a string as UTF-8, and any other value as JSON. */
    publish(destination: string, payload: unknown, options?: PublishOptions, ...extra: never[]): Promise<string>;
    /** Opens a branch with options. Call it before the first statement on the resource. */
    open(resource: string, options: BranchOptions): Promise<void>;
    /** Enlists a connection, or checks one out from a pool, and returns it. */
    enlist<Source extends Connectable>(resource: string, source: Source, options?: EnlistOptions): Promise<Lent<Source>>;
    /** Takes a named lock until the transaction has ended in every database, and returns its fencing token. */
    lock(name: string, options?: LockOptions): Promise<bigint>;
    /** Runs `hook` after the global commit, outside the transaction. An error of the hook becomes a process warning.
     * It does not run if the nested scope that has added it fails. */
    afterCommit(hook: () => unknown): void;
    /** For `client.begin`: pools and frameworks that `work` uses take part in this transaction. If `work` throws, the
     * transaction can only roll back. */
    run<T>(work: (tx: this) => T | PromiseLike<T>): Promise<T>;
    /** Prevents the commit, regardless of later calls. */
    rollbackOnly(why: string): Promise<void>;
    /** Commits in all databases or in none, retrying after lost replies, restarts and leader changes. Throws
     * AbortedError, or UnknownOutcomeError: in that case call it again, or call `client.outcomeOf`. */
    commit(options?: CommitOptions): Promise<Outcome>;
    /** Cancels running calls and rolls back. */
    rollback(): Promise<void>;
    /** Rolls back unless commit or rollback was called, and releases the connections. A connection that may still hold a
     * branch is closed. Never rejects. */
    close(): Promise<void>;
}
/** The transaction or join whose function is running, if any. */
export declare const currentTransaction: () => Transaction | undefined;

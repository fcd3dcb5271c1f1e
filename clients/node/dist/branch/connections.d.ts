import type { Driver } from '../drivers/driver.js';
import { Session } from '../drivers/session.js';
import { AssentError } from '../values/errors.js';
import type { Signal } from '../values/signal.js';
import type { Guard } from './guards/guard.js';
import type { Pool } from './pool.js';
/** A connection of a driver other than pg and mysql2. */
export interface OwnConnection {
    /** The result of `SELECT pg_backend_pid()` or `SELECT CONNECTION_ID() + 0` on this connection. */
    readonly connectionId: string | number | bigint;
    /** Runs one plain (not prepared) statement, and rejects if and only if it failed. */
    run(sql: string): Promise<unknown>;
    /** Closes the connection immediately. */
    close(): unknown;
}
/** A connection or a pool of pg or mysql2, an instance of Knex, Drizzle, TypeORM or Sequelize, or an
 * OwnConnection. */
export type Connectable = object;
export type Connections = Readonly<Record<string, Connectable>>;
export type NoConnections = Readonly<Record<string, never>>;
/** A pool's connection type. Connections and framework instances keep their own type. */
export type Lent<Source> = Source extends {
    totalCount: number;
    connect(callback: (error: unknown, client: infer Client, done: unknown) => void): void;
} ? NonNullable<Client> : Source extends {
    getConnection(): Promise<infer Connection>;
} ? Connection : Source extends {
    getConnection(callback: (error: unknown, connection: infer Connection) => void): void;
} ? Connection : Source;
/** The connections that this client has closed and that no pool replaces. */
export declare const closedConnections: WeakSet<WeakKey>;
export declare const alreadyInTransaction: (resource: string) => AssentError;
/** A framework instance finds its transaction only through the scope of a function. */
export declare const isFramework: (source: Connectable, pool: Pool | undefined) => boolean;
export declare const needsScope: (resource: string) => AssentError;
export declare function checkConnections(connections: object | undefined): void;
/** A connection that is held for the duration of one transaction. */
export declare class Held {
    #private;
    readonly source: Connectable;
    readonly driver: Driver;
    readonly pool: Pool | undefined;
    private lease;
    /** Set by `identify`. */
    session: Session;
    private constructor();
    /** Whether the branch can begin at its first statement. A single connection that may be in a transaction is refused
     * at once. */
    get canBeginLater(): boolean;
    static take(resource: string, source: Connectable, pool: Pool | undefined, waitMs: number, signal?: Signal, identifies?: 'now' | 'later'): Promise<Held>;
    get closed(): boolean;
    /** Costs one query for each connection, so local transactions skip it. */
    identify(waitMs: number, signal?: Signal): Promise<void>;
    /** Returns the connection object that the application uses. */
    lend(guard: Guard, source: Connectable): object;
    /** From now on, calls that are made directly on the connection go to its guard. */
    admit(guard: Guard): void;
    /** Runs statements of this client. If the database does not respond in time, it closes the connection and throws. */
    within<T>(send: () => Promise<T>, ms: number, signal?: Signal): Promise<T>;
    /** Closes the connection while a statement is running. */
    interrupt(): void;
    /** Closes a connection that may still be in the transaction, so that it is not reused. */
    close(): void;
    /** Returns the connection to its pool or its owner. Never throws. */
    release(): void;
}

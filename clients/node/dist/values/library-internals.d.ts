import type { EventEmitter } from 'node:events';
import type { Socket } from 'node:net';
import { ChannelCredentials, type experimental } from '@grpc/grpc-js';
import { type Callback, type Method } from './patch.js';
declare const LIBRARIES: {
    mysql2: {
        versions: string;
        methods: string[];
    };
    Knex: {
        versions: string;
        methods: string[];
    };
    Sequelize: {
        versions: string;
        methods: string[];
    };
    TypeORM: {
        versions: string;
        methods: string[];
    };
};
type Library = keyof typeof LIBRARIES;
export declare function checkSupported(library: Library, instance: object): void;
/** Calls `handshake` for each new connection. */
export declare class HandshakeCredentials extends ChannelCredentials {
    readonly handshake: (plain: Socket) => Promise<Socket>;
    constructor(handshake: (plain: Socket) => Promise<Socket>);
    _isSecure(): boolean;
    _equals(other: ChannelCredentials): boolean;
    _createSecureConnector(): experimental.SecureConnector;
}
export interface PgQuery {
    readonly cursor?: {
        readonly text?: unknown;
    };
    handleError(error: unknown, connection: unknown): void;
    handleReadyForQuery(connection: unknown): void;
}
type PgCallback = (error: Error | null, result: unknown) => void;
export declare class PgInternals {
    #private;
    constructor(client: object);
    /** False if this version has other internals, or if it refuses statements before they reach the queue. */
    get queueWorks(): boolean;
    get queue(): PgQuery[];
    get ready(): boolean;
    get queryTimeoutMs(): number | undefined;
    get cancelKey(): {
        processID: unknown;
        secretKey: unknown;
        address: string | undefined;
    };
    pulse(): void;
    wrapPulse(wrapper: (pulse: Method) => unknown): void;
    newQuery(sql: string, callback: PgCallback): PgQuery;
    fail(query: PgQuery, error: unknown): void;
    succeed(query: PgQuery): void;
    textOf(statementName: string): string | undefined;
    onMessage(type: string, listener: (message: Record<string, string | undefined>) => void): void;
}
type Wrapper = (original: Method, args: unknown[]) => unknown;
type PgReply = 'error' | 'ready' | 'suspended' | 'data';
/** Wraps the methods through which a submittable receives the server's replies. */
export declare function wrapReplies(query: PgQuery, wrapper: (reply: PgReply, ...call: Parameters<Wrapper>) => void): void;
/** The SQL of a stream, which keeps it in its cursor. */
export declare const cursorTextOf: (query: PgQuery) => unknown;
/** Wraps the methods of a cursor, or of a stream's cursor. Other submittables are left unchanged. */
export declare function wrapCursor(query: PgQuery, wrappers: Record<'read' | 'submit' | 'close', Wrapper>): void;
/** A request of mysql2's protocol. Class names cannot identify it, because minifiers change them. */
export declare class Mysql2Command {
    #private;
    readonly emitter: EventEmitter;
    constructor(emitter: EventEmitter);
    get sql(): unknown;
    get callback(): Callback | undefined;
    /** It prepares a statement, or is a ping. */
    get harmless(): boolean;
    /** execute() queues two commands. If the first fails, mysql2 reports that and disables the second. */
    get disabled(): boolean;
    /** It closes a statement, whose id it holds, or the connection. */
    get closes(): boolean;
    wrapCallback(wrapper: (original: Method, args: unknown[]) => void): void;
}
/** A copy of a prepared statement that sends its commands to `connection`. */
export declare const statementOn: (statement: object, connection: object) => unknown;
/** Members that derive a promise wrapper from their receiver. */
export declare const makesPromiseWrapper: (name: string) => boolean;
export declare const hasLeftPool: (connection: object) => boolean;
/** The number of connections that a pool of mysql2's callback API has lent. */
export declare function mysql2Checkouts(pool: object): number;
/** A pool of mysql2's callback API, or a namespace of its pool cluster. */
export declare const takesCallbacks: (pool: object) => boolean;
/** Whether the connection is from the package mysql, which has no promises. */
export declare const isPackageMysql: (connection: object) => boolean;
/** A pool discards a connection that has this property. Its value is the reason. */
export declare const KNEX_DISPOSED = "__knex__disposed";
/** Whether these arguments of pg's `query` come from @prisma/adapter-pg. Applications and Drizzle use the same options,
 * so the whole form must match: the adapter always sets `name`, or in older releases passes the values twice. */
export declare function isPrismaQuery(config: unknown, second: unknown): boolean;
/** The property that marks a connection as checked out by a transaction. */
export declare const SEQUELIZE_CHECKOUT = "uuid";
export declare function commitHooksOf<Local extends object>(transaction: Local): ((transaction: Local) => unknown)[];
/** The request of node:http behind one of follow-redirects, which axios puts into the error for a timeout. */
export declare const currentRequestOf: (request: unknown) => unknown;
export {};

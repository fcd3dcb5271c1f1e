// Every private member of another library that this package uses, and the undocumented methods that it wraps.
// Libraries are recognized by their members, because an instance does not reveal its version.
import type {EventEmitter} from 'node:events';
import type {Socket} from 'node:net';
import {CallCredentials, ChannelCredentials, type experimental} from '@grpc/grpc-js';
import {AssentError} from './errors.js';
import {can, ignore, patch, type Callback, type Method} from './patch.js';

// Without one of these methods, statements or commit hooks would bypass the transaction.
const LIBRARIES = {
  mysql2: {versions: '3', methods: ['addCommand']},
  Knex: {versions: '3', methods: ['acquireConnection', 'releaseConnection', 'cancelQuery', 'transaction']},
  Sequelize: {versions: '6.30 or a later 6.x', methods: [
    'connectionManager.getConnection', 'connectionManager.releaseConnection', 'queryInterface.commitTransaction',
    'queryInterface.insert']},
  TypeORM: {versions: '0.3.20 to 1.x', methods: [
    'driver.obtainMasterConnection', 'driver.obtainSlaveConnection', 'driver.createQueryRunner']},
};
type Library = keyof typeof LIBRARIES;

const unsupported = (library: Library, member: string): AssentError => new AssentError('UNSUPPORTED',
  `this version of ${library} is not supported, because it lacks ${member}: use ${library} ` +
  LIBRARIES[library].versions);

function memberAt(root: object, path: string): unknown {
  try {
    return path.split('.').reduce<unknown>((object, name) => Reflect.get(object as object, name), root);
  } catch {
    return undefined;  // A parent is missing, or a getter reports that the member was removed.
  }
}

export function checkSupported(library: Library, instance: object): void {
  const missing = LIBRARIES[library].methods.find((path) => typeof memberAt(instance, path) !== 'function');
  if (missing) throw unsupported(library, missing);
}

// grpc-js. It exports this abstract class, and marks the connector's interface as experimental.

/** Calls `handshake` for each new connection. */
export class HandshakeCredentials extends ChannelCredentials {
  constructor(readonly handshake: (plain: Socket) => Promise<Socket>) { super(); }

  _isSecure(): boolean { return true; }

  _equals(other: ChannelCredentials): boolean { return other === this; }

  _createSecureConnector(): experimental.SecureConnector {
    return {
      connect: async (plain) => ({socket: await this.handshake(plain), secure: true}),
      waitForReady: () => Promise.resolve(),
      getCallCredentials: () => CallCredentials.createEmpty(),
      destroy: ignore,
    };
  }
}

// pg. These members are optional, and its native client lacks some: a branch then begins when it is enlisted.

export interface PgQuery {
  readonly cursor?: {readonly text?: unknown};
  handleError(error: unknown, connection: unknown): void;
  handleReadyForQuery(connection: unknown): void;
}
type PgCallback = (error: Error | null, result: unknown) => void;

interface PgMembers {
  readonly constructor: {readonly Query: new (sql: string, callback: PgCallback) => PgQuery};
  readonly connection?: {
    readonly parsedStatements?: Record<string, string>;
    readonly stream?: {remoteAddress?: string};
    prependListener?(event: string, listener: (message: Record<string, string | undefined>) => void): unknown;
  };
  readonly connectionParameters?: {readonly query_timeout?: number};
  readonly readyForQuery?: boolean;
  readonly processID?: unknown;
  readonly secretKey?: unknown;
  readonly _queryQueue?: PgQuery[];
  /** Its name in older versions. */
  readonly queryQueue: PgQuery[];
  readonly _queryable?: boolean;
  readonly _ending?: boolean;
  _pulseQueryQueue(): void;
}

export class PgInternals {
  readonly #client: PgMembers;

  constructor(client: object) { this.#client = client as PgMembers; }

  /** False if this version has other internals, or if it refuses statements before they reach the queue. */
  get queueWorks(): boolean {
    const client = this.#client;
    return client._queryable === true && !client._ending && can(client, '_pulseQueryQueue') &&
      can(client.constructor, 'Query') && Array.isArray(this.queue);
  }

  get queue(): PgQuery[] { return this.#client._queryQueue ?? this.#client.queryQueue; }
  get ready(): boolean { return this.#client.readyForQuery === true; }
  get queryTimeoutMs(): number | undefined { return this.#client.connectionParameters?.query_timeout; }

  get cancelKey(): {processID: unknown; secretKey: unknown; address: string | undefined} {
    const {processID, secretKey, connection} = this.#client;
    return {processID, secretKey, address: connection?.stream?.remoteAddress};
  }

  pulse(): void { this.#client._pulseQueryQueue(); }
  wrapPulse(wrapper: (pulse: Method) => unknown): void { patch(this.#client, '_pulseQueryQueue', wrapper); }
  newQuery(sql: string, callback: PgCallback): PgQuery { return new this.#client.constructor.Query(sql, callback); }
  fail(query: PgQuery, error: unknown): void { query.handleError(error, this.#client.connection); }
  succeed(query: PgQuery): void { query.handleReadyForQuery(this.#client.connection); }
  textOf(statementName: string): string | undefined {
    return this.#client.connection?.parsedStatements?.[statementName];
  }

  onMessage(type: string, listener: (message: Record<string, string | undefined>) => void): void {
    this.#client.connection?.prependListener?.(type, listener);
  }
}

// The submittables of pg, such as those of pg-cursor and pg-query-stream.

type Wrapper = (original: Method, args: unknown[]) => unknown;
type PgReply = 'error' | 'ready' | 'suspended' | 'data';

const PG_HANDLERS: Readonly<Record<string, PgReply>> = {
  handleError: 'error', handleReadyForQuery: 'ready', handlePortalSuspended: 'suspended', handleDataRow: 'data',
  handleCommandComplete: 'data',
};

/** Wraps the methods through which a submittable receives the server's replies. */
export function wrapReplies(query: PgQuery, wrapper: (reply: PgReply, ...call: Parameters<Wrapper>) => void): void {
  for (const [name, reply] of Object.entries(PG_HANDLERS)) {
    patch(query, name, (original, args) => { wrapper(reply, original, args); });
  }
}

/** The SQL of a stream, which keeps it in its cursor. */
export const cursorTextOf = (query: PgQuery): unknown => query.cursor?.text;

/** Wraps the methods of a cursor, or of a stream's cursor. Other submittables are left unchanged. */
export function wrapCursor(query: PgQuery, wrappers: Record<'read' | 'submit' | 'close', Wrapper>): void {
  const cursor = query.cursor ?? query;
  if (!can(cursor, 'read', 'close')) return;
  for (const [name, wrapper] of Object.entries(wrappers)) patch(cursor, name, wrapper);
}

// mysql2 and mysql.

interface CommandMembers {
  readonly sql?: unknown;
  /** Of a command that prepares a statement. */
  readonly query?: string;
  readonly statement?: {readonly query: string};
  readonly id?: unknown;
  onResult?: Callback;
  start?(packet: undefined, connection: object): unknown;
}

/** A request of mysql2's protocol. Class names cannot identify it, because minifiers change them. */
export class Mysql2Command {
  readonly #members: CommandMembers;

  constructor(readonly emitter: EventEmitter) { this.#members = emitter as CommandMembers; }

  get sql(): unknown { return this.#members.sql ?? this.#members.statement?.query; }
  get callback(): Callback | undefined { return this.#members.onResult; }
  /** It prepares a statement, or is a ping. */
  get harmless(): boolean { return this.#members.query !== undefined || can(this.#members, 'pingResponse'); }
  /** execute() queues two commands. If the first fails, mysql2 reports that and disables the second. */
  get disabled(): boolean { return Object.hasOwn(this.#members, 'start'); }

  /** It closes a statement, whose id it holds, or the connection. */
  get closes(): boolean {
    return this.sql === undefined && !this.harmless && (typeof this.#members.id === 'number' || this.#quits);
  }

  /** Quit has the same fields as a reset, but marks its connection as closing. A blank copy is started on a dummy. */
  get #quits(): boolean {
    const dummy = {_closing: false, writePacket: ignore};
    const blank = Object.create(Object.getPrototypeOf(this.#members) as object) as CommandMembers;
    try {
      blank.start?.(undefined, dummy);
    } catch {
      // Other commands need their fields or a real connection.
    }
    return dummy._closing;
  }

  wrapCallback(wrapper: (original: Method, args: unknown[]) => void): void {
    patch(this.#members, 'onResult', wrapper);
  }
}

/** A copy of a prepared statement that sends its commands to `connection`. */
export const statementOn = (statement: object, connection: object): unknown =>
  Object.create(statement, {_connection: {value: connection}});

/** Members that derive a promise wrapper from their receiver. */
export const makesPromiseWrapper = (name: string): boolean => /^_?promise$/i.test(name);

export const hasLeftPool = (connection: object): boolean => (connection as {_pool?: unknown})._pool === null;

/** The number of connections that a pool of mysql2's callback API has lent. */
export function mysql2Checkouts(pool: object): number {
  const {_allConnections: all, _freeConnections: free} = pool as Record<string, {length: number} | undefined>;
  return (all?.length ?? 0) - (free?.length ?? 0);
}

/** A pool of mysql2's callback API, or a namespace of its pool cluster. */
export const takesCallbacks = (pool: object): boolean => can(pool, 'promise') || '_cluster' in pool;

/** Whether the connection is from the package mysql, which has no promises. */
export const isPackageMysql = (connection: object): boolean => '_protocol' in connection;

// Knex.

/** A pool discards a connection that has this property. Its value is the reason. */
export const KNEX_DISPOSED = '__knex__disposed';

// Prisma.

/** Whether these arguments of pg's `query` come from @prisma/adapter-pg. Applications and Drizzle use the same options,
 * so the whole form must match: the adapter always sets `name`, or in older releases passes the values twice. */
export function isPrismaQuery(config: unknown, second: unknown): boolean {
  const {rowMode, types, values} = Object(config) as {rowMode?: unknown; types?: object; values?: unknown};
  if (rowMode !== 'array' || Object.keys(types ?? {}).join() !== 'getTypeParser') return false;
  return Array.isArray(second) ? second === values :
    Object.keys(config as object).join() === 'name,text,values,rowMode,types';
}

// Sequelize.

/** The property that marks a connection as checked out by a transaction. */
export const SEQUELIZE_CHECKOUT = 'uuid';

export function commitHooksOf<Local extends object>(transaction: Local): ((transaction: Local) => unknown)[] {
  const hooks = (transaction as {_afterCommitHooks?: []})._afterCommitHooks;
  if (!Array.isArray(hooks)) throw unsupported('Sequelize', '_afterCommitHooks');
  return hooks;
}

/** The request of node:http behind one of follow-redirects, which axios puts into the error for a timeout. */
export const currentRequestOf = (request: unknown): unknown =>
  (request as {_currentRequest?: unknown} | null | undefined)?._currentRequest;

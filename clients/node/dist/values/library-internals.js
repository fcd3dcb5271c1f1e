"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.currentRequestOf = exports.SEQUELIZE_CHECKOUT = exports.KNEX_DISPOSED = exports.isPackageMysql = exports.takesCallbacks = exports.hasLeftPool = exports.makesPromiseWrapper = exports.statementOn = exports.Mysql2Command = exports.cursorTextOf = exports.PgInternals = exports.HandshakeCredentials = void 0;
exports.checkSupported = checkSupported;
exports.wrapReplies = wrapReplies;
exports.wrapCursor = wrapCursor;
exports.mysql2Checkouts = mysql2Checkouts;
exports.isPrismaQuery = isPrismaQuery;
exports.commitHooksOf = commitHooksOf;
const grpc_js_1 = require("@grpc/grpc-js");
const errors_js_1 = require("./errors.js");
const patch_js_1 = require("./patch.js");
// Without one of these methods, statements or commit hooks would bypass the transaction.
const LIBRARIES = {
    mysql2: { versions: '3', methods: ['addCommand'] },
    Knex: { versions: '3', methods: ['acquireConnection', 'releaseConnection', 'cancelQuery', 'transaction'] },
    Sequelize: { versions: '6.30 or a later 6.x', methods: [
            'connectionManager.getConnection', 'connectionManager.releaseConnection', 'queryInterface.commitTransaction',
            'queryInterface.insert'
        ] },
    TypeORM: { versions: '0.3.20 to 1.x', methods: [
            'driver.obtainMasterConnection', 'driver.obtainSlaveConnection', 'driver.createQueryRunner'
        ] },
};
const unsupported = (library, member) => new errors_js_1.AssentError('UNSUPPORTED', `this version of ${library} is not supported, because it lacks ${member}: use ${library} ` +
    LIBRARIES[library].versions);
function memberAt(root, path) {
    try {
        return path.split('.').reduce((object, name) => Reflect.get(object, name), root);
    }
    catch {
        return undefined; // A parent is missing, or a getter reports that the member was removed.
    }
}
function checkSupported(library, instance) {
    const missing = LIBRARIES[library].methods.find((path) => typeof memberAt(instance, path) !== 'function');
    if (missing)
        throw unsupported(library, missing);
}
// grpc-js. It exports this abstract class, and marks the connector's interface as experimental.
/** Calls `handshake` for each new connection. */
class HandshakeCredentials extends grpc_js_1.ChannelCredentials {
    handshake;
    constructor(handshake) {
        super();
        this.handshake = handshake;
    }
    _isSecure() { return true; }
    _equals(other) { return other === this; }
    _createSecureConnector() {
        return {
            connect: async (plain) => ({ socket: await this.handshake(plain), secure: true }),
            waitForReady: () => Promise.resolve(),
            getCallCredentials: () => grpc_js_1.CallCredentials.createEmpty(),
            destroy: patch_js_1.ignore,
        };
    }
}
exports.HandshakeCredentials = HandshakeCredentials;
class PgInternals {
    #client;
    constructor(client) { this.#client = client; }
    /** False if this version has other internals, or if it refuses statements before they reach the queue. */
    get queueWorks() {
        const client = this.#client;
        return client._queryable === true && !client._ending && (0, patch_js_1.can)(client, '_pulseQueryQueue') &&
            (0, patch_js_1.can)(client.constructor, 'Query') && Array.isArray(this.queue);
    }
    get queue() { return this.#client._queryQueue ?? this.#client.queryQueue; }
    get ready() { return this.#client.readyForQuery === true; }
    get queryTimeoutMs() { return this.#client.connectionParameters?.query_timeout; }
    get cancelKey() {
        const { processID, secretKey, connection } = this.#client;
        return { processID, secretKey, address: connection?.stream?.remoteAddress };
    }
    pulse() { this.#client._pulseQueryQueue(); }
    wrapPulse(wrapper) { (0, patch_js_1.patch)(this.#client, '_pulseQueryQueue', wrapper); }
    newQuery(sql, callback) { return new this.#client.constructor.Query(sql, callback); }
    fail(query, error) { query.handleError(error, this.#client.connection); }
    succeed(query) { query.handleReadyForQuery(this.#client.connection); }
    textOf(statementName) {
        return this.#client.connection?.parsedStatements?.[statementName];
    }
    onMessage(type, listener) {
        this.#client.connection?.prependListener?.(type, listener);
    }
}
exports.PgInternals = PgInternals;
const PG_HANDLERS = {
    handleError: 'error', handleReadyForQuery: 'ready', handlePortalSuspended: 'suspended', handleDataRow: 'data',
    handleCommandComplete: 'data',
};
/** Wraps the methods through which a submittable receives the server's replies. */
function wrapReplies(query, wrapper) {
    for (const [name, reply] of Object.entries(PG_HANDLERS)) {
        (0, patch_js_1.patch)(query, name, (original, args) => { wrapper(reply, original, args); });
    }
}
/** The SQL of a stream, which keeps it in its cursor. */
const cursorTextOf = (query) => query.cursor?.text;
exports.cursorTextOf = cursorTextOf;
/** Wraps the methods of a cursor, or of a stream's cursor. Other submittables are left unchanged. */
function wrapCursor(query, wrappers) {
    const cursor = query.cursor ?? query;
    if (!(0, patch_js_1.can)(cursor, 'read', 'close'))
        return;
    for (const [name, wrapper] of Object.entries(wrappers))
        (0, patch_js_1.patch)(cursor, name, wrapper);
}
/** A request of mysql2's protocol. Class names cannot identify it, because minifiers change them. */
class Mysql2Command {
    emitter;
    #members;
    constructor(emitter) {
        this.emitter = emitter;
        this.#members = emitter;
    }
    get sql() { return this.#members.sql ?? this.#members.statement?.query; }
    get callback() { return this.#members.onResult; }
    /** It prepares a statement, or is a ping. */
    get harmless() { return this.#members.query !== undefined || (0, patch_js_1.can)(this.#members, 'pingResponse'); }
    /** execute() queues two commands. If the first fails, mysql2 reports that and disables the second. */
    get disabled() { return Object.hasOwn(this.#members, 'start'); }
    /** It closes a statement, whose id it holds, or the connection. */
    get closes() {
        return this.sql === undefined && !this.harmless && (typeof this.#members.id === 'number' || this.#quits);
    }
    /** Quit has the same fields as a reset, but marks its connection as closing. A blank copy is started on a dummy. */
    get #quits() {
        const dummy = { _closing: false, writePacket: patch_js_1.ignore };
        const blank = Object.create(Object.getPrototypeOf(this.#members));
        try {
            blank.start?.(undefined, dummy);
        }
        catch {
            // Other commands need their fields or a real connection.
        }
        return dummy._closing;
    }
    wrapCallback(wrapper) {
        (0, patch_js_1.patch)(this.#members, 'onResult', wrapper);
    }
}
exports.Mysql2Command = Mysql2Command;
/** A copy of a prepared statement that sends its commands to `connection`. */
const statementOn = (statement, connection) => Object.create(statement, { _connection: { value: connection } });
exports.statementOn = statementOn;
/** Members that derive a promise wrapper from their receiver. */
const makesPromiseWrapper = (name) => /^_?promise$/i.test(name);
exports.makesPromiseWrapper = makesPromiseWrapper;
const hasLeftPool = (connection) => connection._pool === null;
exports.hasLeftPool = hasLeftPool;
/** The number of connections that a pool of mysql2's callback API has lent. */
function mysql2Checkouts(pool) {
    const { _allConnections: all, _freeConnections: free } = pool;
    return (all?.length ?? 0) - (free?.length ?? 0);
}
/** A pool of mysql2's callback API, or a namespace of its pool cluster. */
const takesCallbacks = (pool) => (0, patch_js_1.can)(pool, 'promise') || '_cluster' in pool;
exports.takesCallbacks = takesCallbacks;
/** Whether the connection is from the package mysql, which has no promises. */
const isPackageMysql = (connection) => '_protocol' in connection;
exports.isPackageMysql = isPackageMysql;
// Knex.
/** A pool discards a connection that has this property. Its value is the reason. */
exports.KNEX_DISPOSED = '__knex__disposed';
// Prisma.
/** Whether these arguments of pg's `query` come from @prisma/adapter-pg. Applications and Drizzle use the same options,
 * so the whole form must match: the adapter always sets `name`, or in older releases passes the values twice. */
function isPrismaQuery(config, second) {
    const { rowMode, types, values } = Object(config);
    if (rowMode !== 'array' || Object.keys(types ?? {}).join() !== 'getTypeParser')
        return false;
    return Array.isArray(second) ? second === values :
        Object.keys(config).join() === 'name,text,values,rowMode,types';
}
// Sequelize.
/** The property that marks a connection as checked out by a transaction. */
exports.SEQUELIZE_CHECKOUT = 'uuid';
function commitHooksOf(transaction) {
    const hooks = transaction._afterCommitHooks;
    if (!Array.isArray(hooks))
        throw unsupported('Sequelize', '_afterCommitHooks');
    return hooks;
}
/** The request of node:http behind one of follow-redirects, which axios puts into the error for a timeout. */
const currentRequestOf = (request) => request?._currentRequest;
exports.currentRequestOf = currentRequestOf;

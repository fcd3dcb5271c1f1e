"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.Held = exports.needsScope = exports.isFramework = exports.alreadyInTransaction = exports.closedConnections = void 0;
exports.checkConnections = checkConnections;
const node_util_1 = require("node:util");
const borrower_js_1 = require("../drivers/borrower.js");
const drivers_js_1 = require("../drivers/drivers.js");
const handle_js_1 = require("../drivers/handle.js");
const session_js_1 = require("../drivers/session.js");
const agents_js_1 = require("../transport/agents.js");
const errors_js_1 = require("../values/errors.js");
const library_internals_js_1 = require("../values/library-internals.js");
const patch_js_1 = require("../values/patch.js");
const scope_js_1 = require("../values/scope.js");
const time_js_1 = require("../values/time.js");
const timers_js_1 = require("../values/timers.js");
const warnings_js_1 = require("../values/warnings.js");
/** The connections that this client has closed and that no pool replaces. */
exports.closedConnections = new WeakSet();
const alreadyInTransaction = (resource) => (0, errors_js_1.invalid)(`the connection for ${resource} is already in a transaction: end that one first, or pass a pool`);
exports.alreadyInTransaction = alreadyInTransaction;
async function leaseFrom(pool, resource, waitMs, signal) {
    const lease = (0, scope_js_1.unscoped)(pool.lease);
    if (await (0, time_js_1.finishesWithin)(lease, waitMs, signal))
        return await lease;
    (0, scope_js_1.outside)(async () => (await lease).release(false)).catch(patch_js_1.ignore);
    if (signal?.aborted)
        throw signal.reason;
    throw new errors_js_1.AssentError('LIMIT', `the pool for ${resource} had no free connection within ${waitMs} ms: enlarge it, ` +
        'or list the pools in the option connections, which checks out in a fixed order', { resource, retryable: true });
}
/** A framework instance finds its transaction only through the scope of a function. */
const isFramework = (source, pool) => pool !== undefined && !('totalCount' in source) && !(0, patch_js_1.can)(source, 'getConnection');
exports.isFramework = isFramework;
const needsScope = (resource) => (0, errors_js_1.invalid)(`the framework instance for ${resource} would ` +
    'commit independently here: use client.transaction, or client.attach and tx.run(work)');
exports.needsScope = needsScope;
function checkConnections(connections) {
    if ((0, patch_js_1.isPlain)(connections))
        return;
    if (node_util_1.types.isMap(connections) || node_util_1.types.isPromise(connections) || node_util_1.types.isSet(connections)) {
        throw (0, errors_js_1.invalid)(`connections is a ${connections.constructor.name}: pass a plain object, such as {orders: pool}`);
    }
}
// How long a statement may still take after its time limit or the caller's signal.
const GRACE_MS = 1000;
const unresponsive = (signal) => signal?.aborted ? signal.reason :
    Object.assign(new Error('the database did not respond, and the connection was closed'), { code: 'ETIMEDOUT' });
/** A connection that is held for the duration of one transaction. */
class Held {
    source;
    driver;
    pool;
    lease;
    /** Set by `identify`. */
    session;
    #guard;
    #closed = false;
    #restoreRelease = patch_js_1.ignore;
    #hasNewUser = () => false;
    // Without a listener, a connection that is lost while it is idle would end the process.
    #onError = (error) => { this.#guard?.connectionLost(error); };
    #usedEarly;
    #refuseEarly = (0, borrower_js_1.refusing)(() => this.#usedEarly = (0, errors_js_1.invalid)('a statement arrived while its connection was being enlisted: await the enlisting call'));
    constructor(source, driver, pool, lease) {
        this.source = source;
        this.driver = driver;
        this.pool = pool;
        this.lease = lease;
        borrower_js_1.enlisted.set(driver.connection, this.#refuseEarly);
        this.#emitter?.on('error', this.#onError);
        // Each concurrent borrower may add a listener.
        if (pool && (0, patch_js_1.can)(driver.connection, 'setMaxListeners'))
            this.#emitter?.setMaxListeners(0);
        if (!pool)
            this.#deferRelease();
    }
    /** Whether the branch can begin at its first statement. A single connection that may be in a transaction is refused
     * at once. */
    get canBeginLater() {
        const { driver, pool } = this;
        if (driver.family === 'pg' && !driver.isIdle?.())
            return false;
        return (pool !== undefined || (driver.family === 'mysql' && driver.isIdle?.() === true)) &&
            driver.interceptsAll?.() === true;
    }
    static async take(resource, source, pool, waitMs, signal, identifies = 'now') {
        const lease = pool && await leaseFrom(pool, resource, waitMs, signal);
        const connection = Object(lease?.connection ?? source);
        if ((0, handle_js_1.borrowerOf)((0, drivers_js_1.unwrap)(connection)) || borrower_js_1.enlisted.has((0, drivers_js_1.unwrap)(connection)))
            throw (0, exports.alreadyInTransaction)(resource);
        let driver;
        try {
            driver = (0, drivers_js_1.driverOf)(connection);
        }
        finally {
            if (!driver)
                await lease?.release(false);
        }
        if (!driver) {
            throw (0, errors_js_1.invalid)(`the connection for ${resource} is not from pg or mysql2: ` +
                'pass one of their connections or pools, a framework instance that uses them, or {connectionId, run, close}');
        }
        const held = new Held(source, driver, pool, lease);
        try {
            const busy = driver.inTransaction && !driver.isIdle?.() &&
                await held.within(async () => driver.inTransaction?.(), waitMs + agents_js_1.DEADLINE_SLACK_MS, signal);
            if (busy)
                throw (0, exports.alreadyInTransaction)(resource);
            if (identifies === 'now')
                await held.identify(waitMs, signal);
        }
        catch (error) {
            if (pool)
                held.close();
            held.release();
            throw error;
        }
        return held;
    }
    get closed() { return this.#closed; }
    /** Costs one query for each connection, so local transactions skip it. */
    async identify(waitMs, signal) {
        this.session = session_js_1.Session.known(this.driver) ??
            await this.within(() => session_js_1.Session.identify(this.driver), waitMs + agents_js_1.DEADLINE_SLACK_MS, signal);
    }
    /** Returns the connection object that the application uses. */
    lend(guard, source) {
        const { connection } = this.driver;
        this.#guard ??= guard;
        if (!('totalCount' in source) && !(0, patch_js_1.can)(source, 'getConnection'))
            return source;
        const handle = (0, handle_js_1.makeHandle)(connection, guard.main);
        return (0, library_internals_js_1.takesCallbacks)(source) ? handle : handle.promise?.() ?? handle;
    }
    /** From now on, calls that are made directly on the connection go to its guard. */
    admit(guard) {
        this.#guard = guard;
        if (this.#usedEarly)
            guard.state.doom('CLIENT_ROLLBACK', this.#usedEarly);
        const newUser = (0, borrower_js_1.refusing)(() => (0, errors_js_1.invalid)('this connection was returned to its pool during transaction ' +
            `${guard.state.gtrid}: call done() after that transaction`));
        borrower_js_1.enlisted.set(this.driver.connection, { submit: (operation) => { (this.#hasNewUser() ? newUser : guard.main).submit(operation); } });
    }
    /** Runs statements of this client. If the database does not respond in time, it closes the connection and throws. */
    within(send, ms, signal) {
        if (ms === Infinity && !signal && !this.#closed)
            return send();
        // One promise, because AsyncLocalStorage makes each of them expensive.
        return new Promise((resolve, reject) => {
            if (this.#closed)
                throw unresponsive(signal);
            const result = send();
            const giveUp = () => {
                stopWatching();
                this.interrupt();
                reject(unresponsive(signal));
            };
            let timer = ms === Infinity ? undefined : (0, timers_js_1.setTimeout)(giveUp, ms + GRACE_MS);
            const stopWatching = () => {
                (0, timers_js_1.clearTimeout)(timer);
                signal?.removeEventListener('abort', hurry);
            };
            const hurry = () => {
                (0, timers_js_1.clearTimeout)(timer);
                timer = (0, timers_js_1.setTimeout)(giveUp, GRACE_MS);
            };
            if (signal?.aborted)
                hurry();
            else
                signal?.addEventListener('abort', hurry);
            result.then((value) => {
                stopWatching();
                resolve(value);
            }, () => {
                stopWatching();
                resolve(result);
            });
        });
    }
    /** Closes the connection while a statement is running. */
    interrupt() {
        if (!this.#closed)
            this.driver.cancel?.();
        this.close();
    }
    /** Closes a connection that may still be in the transaction, so that it is not reused. */
    close() {
        if (!this.#closed)
            (0, scope_js_1.outside)(() => this.driver.close()).catch(patch_js_1.ignore);
        this.#closed = true;
        if (!this.pool)
            exports.closedConnections.add(this.source);
    }
    /** Returns the connection to its pool or its owner. Never throws. */
    release() {
        borrower_js_1.enlisted.delete(this.driver.connection);
        this.#restoreRelease();
        // The end of a closed connection may still be reported as an error.
        if (!this.#closed)
            this.#emitter?.off('error', this.#onError);
        if (!this.lease)
            return;
        (0, scope_js_1.unscoped)(async () => await this.lease?.release(this.#closed)).catch((error) => {
            (0, warnings_js_1.warn)('a connection could not be returned to its pool', error);
        });
    }
    /** The application has checked the connection out itself: its release() takes effect after the transaction. */
    #deferRelease() {
        const connection = this.driver.connection;
        const { release } = connection;
        if (!release || this.driver.family === 'custom')
            return;
        const deferred = connection.release = (destroy) => {
            this.lease = { connection, release: (closed) => release.call(connection, closed || destroy) };
        };
        // pg's pool also hands out a `done` callback, which cannot be deferred. It sets a new method for the next user.
        this.#hasNewUser = () => connection.release !== deferred;
        this.#restoreRelease = () => { if (!this.#hasNewUser())
            connection.release = release; };
    }
    get #emitter() {
        return (0, patch_js_1.can)(this.driver.connection, 'on', 'off') ? this.driver.connection : undefined;
    }
}
exports.Held = Held;

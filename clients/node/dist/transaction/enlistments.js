"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.Enlistments = void 0;
exports.checkEnlistOptions = checkEnlistOptions;
const connections_js_1 = require("../branch/connections.js");
const guard_js_1 = require("../branch/guards/guard.js");
const local_sql_js_1 = require("../branch/local-sql.js");
const own_branch_js_1 = require("../branch/own-branch.js");
const call_session_js_1 = require("../branch/parked/call-session.js");
const savepoints_js_1 = require("../branch/savepoints.js");
const borrower_js_1 = require("../drivers/borrower.js");
const driver_errors_js_1 = require("../drivers/driver-errors.js");
const drivers_js_1 = require("../drivers/drivers.js");
const errors_js_1 = require("../values/errors.js");
const options_js_1 = require("../values/options.js");
const scope_js_1 = require("../values/scope.js");
const time_js_1 = require("../values/time.js");
const warnings_js_1 = require("../values/warnings.js");
const begin_options_js_1 = require("./begin-options.js");
const OPTIONS = { role: 'string', isolation: 'string', readOnly: 'boolean' };
function checkEnlistOptions(call, options) {
    (0, options_js_1.checkOptions)(call, options, OPTIONS);
    (0, options_js_1.checkIsolation)(options.isolation);
}
const secondBranch = (resource) => (0, errors_js_1.invalid)(`${resource} already has a branch: two branches in one ` +
    "database don't see each other's changes, and may wait for each other; use one pool, one connection or tx.execute " +
    'for all its statements');
const guardMember = (resource, state, session) => new guard_js_1.Guard(resource, state, session);
const warned = new WeakSet();
class Enlistments {
    state;
    links;
    own;
    operations;
    usesAgent;
    registration;
    promotion;
    call;
    guards = [];
    /** By connection: receives the calls that the transaction's function makes directly on it. */
    recipients = new Map();
    pools = new Map();
    /** By resource: the connections of scopes, including those that a nested scope is checking out. */
    members = new Map();
    /** By resource: the other connections. */
    branches = new Map();
    /** The application has entered the transaction's scope, or has asked for its connections. */
    reached = false;
    /** The middleware has joined it, so the handler may not know that it runs in a transaction. */
    servesRequest = false;
    /** The transaction's function has called commit itself and is still running: its connections work as usual. */
    suspended = false;
    /** It is that of `client.scope`. */
    hasMembers = false;
    /** In the test mode: the resources that scopes and messages have named. */
    named = new Set();
    #lent = new Map();
    #resources = new Set();
    constructor(state, links, own, operations, usesAgent, registration, promotion, call) {
        this.state = state;
        this.links = links;
        this.own = own;
        this.operations = operations;
        this.usesAgent = usesAgent;
        this.registration = registration;
        this.promotion = promotion;
        this.call = call;
    }
    has(resource) { return this.#resources.has(resource); }
    /** The value of `tx.connections`. */
    get connections() {
        this.reached = true;
        const connections = Object.fromEntries(this.#lent);
        for (const [resource, lent] of this.#lent) {
            if (!(0, connections_js_1.isFramework)(lent, this.links.poolOf(lent)) || (0, scope_js_1.findScope)((one) => one === this))
                continue;
            Object.defineProperty(connections, resource, { get: () => { throw (0, connections_js_1.needsScope)(resource); } });
        }
        return connections;
    }
    /** For `client.begin`. A statement that bypassed the transaction looks like one of another request, so it cannot be
     * refused. */
    warnIfUnreached() {
        const { state, links } = this;
        if (this.reached || state.origin !== 'begun' || warned.has(links))
            return;
        if (this.pools.size === 0 && [...links.attached].every(this.usesAgent))
            return;
        warned.add(links);
        (0, warnings_js_1.warn)(`transaction ${state.gtrid} used neither tx.run(work) nor tx.connections: any statement on a pool or a ` +
            'framework has committed independently of it');
    }
    /** Offers a branch to the application. */
    add(branch, source = branch.held.source) {
        const { held, guard, resource } = branch;
        this.#resources.add(resource);
        this.branches.set(resource, branch);
        this.#lent.set(resource, held.lend(guard, source));
        this.guards.push(guard);
        this.recipients.set(held.driver.connection, guard.main);
        if (held.pool && !this.pools.has(held.pool))
            this.pools.set(held.pool, Promise.resolve(branch));
    }
    /** Makes a branch for a scope's member, which `addMember` then adds. */
    newMember(resource, held) {
        const branch = new own_branch_js_1.OwnBranch(this.state, resource, this.#registerLate, held, guardMember);
        branch.native = true;
        this.own.add(branch);
        branch.admit();
        return branch;
    }
    /** Adds the connection of a scope's member. Only its handle leads to it, never the asynchronous context. */
    addMember(branch, modes) {
        const { resource } = branch;
        branch.setModes(modes);
        if (this.has(resource) || this.usesAgent(resource))
            this.state.doom('CLIENT_ROLLBACK', secondBranch(resource));
        this.#resources.add(resource);
        this.guards.push(branch.guard);
        const savepoints = new savepoints_js_1.Savepoints(branch);
        this.members.set(resource, savepoints);
        return savepoints;
    }
    /** Whether the resource has a branch that no scope can share. */
    refusesMember(resource) {
        return !this.members.has(resource) && (this.has(resource) || this.usesAgent(resource));
    }
    /** For a nested scope: the connection that an earlier scope has added, or else a new one from `pool`. */
    async shareMember(resource, pool) {
        const known = this.members.get(resource);
        // Without the header, each scope or query of a handler would have its own checkout.
        if (known && this.servesRequest)
            this.call?.checkTenant(resource, pool);
        if (known)
            return known;
        const added = this.call?.session(resource, pool).then((session) => this.addMember(session, call_session_js_1.UNSCOPED)) ??
            this.#checkOutMember(resource, pool);
        this.members.set(resource, added);
        added.catch(() => this.members.delete(resource));
        return added;
    }
    async #checkOutMember(resource, pool) {
        const held = await connections_js_1.Held.take(resource, pool, pool, this.#waitMs, this.state.signal, 'later');
        if (!this.state.ended)
            return this.addMember(this.newMember(resource, held), {});
        held.release();
        throw (0, errors_js_1.invalid)(`transaction ${this.state.gtrid} has ended: await every nested scope`);
    }
    /** Without a limit, two transactions could wait for each other's pools forever. */
    get #waitMs() {
        const { left } = this.state.deadline;
        return left === Infinity ? begin_options_js_1.DEFAULT_TIMEOUT_MS : left;
    }
    /** For the option `connections` of a local transaction. The branch begins with its first statement, if it can. */
    async offer(resource, source) {
        const pool = this.links.poolOf(source);
        const held = await this.#take(resource, source, pool);
        const branch = new own_branch_js_1.OwnBranch(this.state, resource, this.#registerLate, held, this.links.makeGuard, pool?.attachments.get(this.links)?.options);
        this.own.add(branch);
        await branch.open();
        this.add(branch);
        if (branch.failure)
            throw branch.failure.error;
    }
    /** Enlists an attached pool at its first use. */
    branchOf(pool) {
        const enlisted = this.pools.get(pool);
        if (enlisted)
            return enlisted;
        const { state } = this;
        const attached = pool.attachments.get(this.links);
        const outer = state.origin === 'begun' &&
            (0, scope_js_1.findScope)((one) => one.state.gtrid !== state.gtrid && !one.state.ended);
        if (attached && !outer)
            return this.#start(attached.resource, pool, pool, attached.options);
        return this.operations.run('a checkout', () => Promise.reject(outer ?
            (0, scope_js_1.nestedTransaction)(outer.enlistments.state.gtrid) :
            (0, errors_js_1.invalid)('this pool is attached to another Client: share one Client, or wrap the call in outside()')));
    }
    enlist(resource, source, options) {
        const pool = this.links.poolOf(source);
        const connection = pool ? undefined : (0, drivers_js_1.driverOf)(Object(source))?.connection;
        // If enlisting fails, the function's statements must not be auto-committed.
        if (connection && !this.recipients.has(connection))
            this.recipients.set(connection, this.#notEnlisted(resource));
        checkEnlistOptions('enlist', options);
        return this.#start(resource, source, pool, { ...pool?.attachments.get(this.links)?.options, ...options });
    }
    #notEnlisted(resource) {
        return (0, borrower_js_1.refusing)(() => {
            const error = (0, errors_js_1.invalid)(`the connection for ${resource} is not enlisted: await tx.enlist, and propagate its error`);
            if (!this.state.ended)
                this.state.doom('CLIENT_ROLLBACK', error);
            return error;
        });
    }
    #start(resource, source, pool, options) {
        const branch = this.operations.run(`enlisting ${resource}`, () => this.call ?
            this.#resume(this.call, resource, source, pool, options) : this.#enlist(resource, source, pool, options));
        if (pool && !this.pools.has(pool))
            this.pools.set(pool, branch);
        return branch;
    }
    async #take(resource, source, pool) {
        const { state, promotion } = this;
        state.checkTakesWork();
        if (promotion)
            (0, local_sql_js_1.checkResourceName)(resource);
        if (this.has(resource) || this.usesAgent(resource))
            throw secondBranch(resource);
        this.#resources.add(resource);
        const identifies = promotion && 'later';
        return connections_js_1.Held.take(resource, source, pool, this.#waitMs, state.signal, identifies).catch((error) => {
            const lost = (0, driver_errors_js_1.causesOf)(error).find(driver_errors_js_1.isTransientConnectError);
            const place = { gtrid: state.gtrid, resource };
            if (lost)
                state.doom('BRANCH_VOTED_NO', (0, driver_errors_js_1.driverFailure)('connecting', lost, place, 'CONNECT'));
            throw error;
        });
    }
    #registerLate = (branch) => this.promotion?.keepsLocal(branch) ? undefined : this.#registerGlobally(branch);
    async #registerGlobally(branch) {
        const { state, promotion } = this;
        const { resource, held, modes } = branch;
        const { role } = modes;
        try {
            if (promotion && modes.readOnly && held.driver.family !== 'custom') {
                await promotion.run();
                return undefined;
            }
            await held.identify(state.deadline.left, state.signal);
            if (role)
                await promotion?.run();
            const registered = await promotion?.runWith(branch) ?? await this.registration.register(resource, held, role);
            state.checkTakesWork();
            return registered;
        }
        catch (error) {
            throw error instanceof time_js_1.Interrupted ? error.reason : error;
        }
    }
    /** Enlists a pool in a call to a parking. */
    async #resume(call, resource, source, pool, options) {
        if (!pool) {
            throw (0, errors_js_1.invalid)(`a single connection for ${resource} cannot be kept for the transaction's next call: pass a pool`);
        }
        if (this.has(resource) || this.usesAgent(resource))
            throw secondBranch(resource);
        this.#resources.add(resource);
        const session = await call.session(resource, pool, this.links.makeGuard);
        session.setModes({ isolation: options.isolation, readOnly: options.readOnly || undefined });
        await session.begin().finally(() => { this.add(session, source); });
        return session;
    }
    async #enlist(resource, source, pool, options) {
        const { state } = this;
        const held = await this.#take(resource, source, pool);
        let branch;
        try {
            const registered = this.promotion ? this.#registerLate :
                await this.registration.register(resource, held, options.role);
            state.checkTakesWork();
            branch = new own_branch_js_1.OwnBranch(state, resource, registered, held, this.links.makeGuard, options);
        }
        catch (error) {
            held.release();
            throw error instanceof time_js_1.Interrupted ? error.reason : error;
        }
        this.own.add(branch);
        await branch.begin().finally(() => { this.add(branch); });
        return branch;
    }
}
exports.Enlistments = Enlistments;

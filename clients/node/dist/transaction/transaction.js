"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.currentTransaction = exports.Transaction = void 0;
// A global transaction, from Begin to its outcome.
const node_async_hooks_1 = require("node:async_hooks");
const node_crypto_1 = require("node:crypto");
const agent_branch_js_1 = require("../branch/agent-branch.js");
const level_js_1 = require("../branch/level.js");
const publish_sql_js_1 = require("../branch/publish-sql.js");
const activity_js_1 = require("../values/activity.js");
const context_js_1 = require("../values/context.js");
const errors_js_1 = require("../values/errors.js");
const options_js_1 = require("../values/options.js");
const rows_js_1 = require("../values/rows.js");
const scope_js_1 = require("../values/scope.js");
const time_js_1 = require("../values/time.js");
const timers_js_1 = require("../values/timers.js");
const begin_options_js_1 = require("./begin-options.js");
const commit_hooks_js_1 = require("./commit-hooks.js");
const ending_js_1 = require("./ending.js");
const enlistments_js_1 = require("./enlistments.js");
const locks_js_1 = require("./locks.js");
const manual_call_js_1 = require("./manual-call.js");
const operations_js_1 = require("./operations.js");
const outgoing_call_js_1 = require("./outgoing-call.js");
const call_ending_js_1 = require("./parking/call-ending.js");
const publisher_js_1 = require("./publisher.js");
const registration_js_1 = require("./registration.js");
const test_callers_js_1 = require("./test-callers.js");
const EXECUTE_OPTIONS = { keepOnError: 'boolean', last: 'boolean', expect: 'number' };
const STATEMENT_FIELDS = { sql: 'string', parameters: 'any', expect: 'number' };
/** A transaction across several databases. */
class Transaction {
    #branches = new Map();
    #openId;
    #opens = 0;
    #ending;
    #state;
    #links;
    #operations;
    #promotion;
    #call;
    /** @internal */
    hooks;
    /** @internal `checkWork` has run, and the application has not been called since. */
    workChecked = false;
    #runningFunctions = 0;
    /** @internal */
    enlistments;
    /** @internal */
    constructor(state, links, own, join, promotion, call) {
        this.#state = state;
        this.#links = links;
        this.#operations = new operations_js_1.Operations(state);
        this.hooks = new commit_hooks_js_1.CommitHooks(state, links);
        this.#ending = call && join ? new call_ending_js_1.CallEnding(call, links, join, this.hooks) : new ending_js_1.Ending(state, links, own, join);
        this.#promotion = promotion;
        this.#call = call;
        this.enlistments = new enlistments_js_1.Enlistments(state, links, own, this.#operations, (resource) => this.#branches.has(resource), new registration_js_1.Registration(state, links, join?.joinId), promotion, call);
    }
    /** The global transaction ID. Store it before the commit if another process may have to query the outcome. */
    get gtrid() {
        if (this.#promotion?.done === false) {
            throw (0, errors_js_1.invalid)('this transaction is still local, and has no gtrid or context: await tx.promote() first');
        }
        this.#state.pinned = true;
        return this.#links.testMode ? context_js_1.TEST_GTRID : this.#state.gtrid;
    }
    /** Makes a local transaction global, so that `gtrid`, `context` and `headers` can be read. A second database does
     * so by itself. If it fails, the transaction can only roll back. */
    promote() {
        return this.#operations.run('tx.promote', async () => {
            if (this.#links.testMode)
                this.#promotion?.pretend();
            else
                await this.#promotion?.run();
        });
    }
    /** The W3C Trace Context header for child spans. Empty if the transaction began without one. */
    get traceparent() {
        const traceparent = this.#state.obtained?.traceparent ?? '';
        if (traceparent)
            this.#state.pinned = true;
        return traceparent;
    }
    /** A transaction with this `clientKey` has already committed: there is nothing to do. */
    get alreadyCommitted() { return this.#state.origin === 'committed-before'; }
    /** The time left until the transaction times out and is rolled back. Infinity while it has no timeout. */
    get remainingMs() { return this.#state.deadline.left; }
    /** The value of the header `assent-transaction`, which a called service passes to `client.join`. With an access
     * policy it contains a secret: don't log it. */
    get context() {
        this.#state.noteOtherWork();
        this.#state.contextWasRead = true;
        this.#state.calls.noteUnseen();
        (0, level_js_1.currentLevel)(this.#state)?.noteIrreversible('a call to another service');
        return this.contextForOneCall;
    }
    get headers() { return { [context_js_1.TRANSACTION_HEADER]: this.context }; }
    /** @internal For an `OutgoingCall`, which records when the context is in use. */
    get contextForOneCall() {
        const remainingMs = this.remainingMs === Infinity ? begin_options_js_1.DEFAULT_TIMEOUT_MS : this.remainingMs;
        const context = (0, context_js_1.writeContext)({ gtrid: this.gtrid, remainingMs, token: this.#state.token });
        const { testMode, safeguards } = this.#links;
        return testMode ? (0, test_callers_js_1.withTestCaller)(context, this.#state, safeguards.on) : context;
    }
    /** Starts a call to another service with a library that the client does not intercept. `name` identifies that
     * service in errors. */
    async startCall(name = 'another service') {
        const call = new outgoing_call_js_1.OutgoingCall(this, name, 'POST');
        await call.promoting;
        return new manual_call_js_1.ServiceCall(call);
    }
    /** The enlisted connections by resource, including those checked out from pools. */
    get connections() {
        return this.enlistments.connections;
    }
    /** Runs one statement, with the database's placeholders: $1, $2 on PostgreSQL, ? on MariaDB and MySQL. If it fails,
     * the transaction can only roll back. */
    execute(resource, sql, parameters = [], options = {}, ...extra) {
        return this.#operations.run(`a statement on ${resource}`, async () => {
            (0, options_js_1.checkNoMore)('tx.execute(resource, sql, [parameters], options)', extra);
            (0, options_js_1.checkOptions)('execute', options, EXECUTE_OPTIONS);
            const [result] = await this.#execute(resource, [{ sql, parameters, expect: options.expect }], options);
            return result;
        });
    }
    /** Runs several statements in one round trip, in order, and stops at the first that fails. */
    executeBatch(resource, statements, options = {}) {
        return this.#operations.run(`a batch on ${resource}`, async () => {
            (0, options_js_1.checkOptions)('executeBatch', options, { last: 'boolean' });
            if (!(0, options_js_1.isArray)(statements))
                throw (0, errors_js_1.invalid)('executeBatch: pass an array of {sql, parameters, expect}');
            for (const statement of statements)
                (0, options_js_1.checkOptions)('a statement of executeBatch', statement, STATEMENT_FIELDS);
            return statements.length === 0 ? [] : this.#execute(resource, statements, options);
        });
    }
    /** As execute, for a result of any size: `for await (const row of tx.stream(...))`. */
    stream(resource, sql, parameters = [], ...extra) {
        const stream = this.#operations.stream(`a stream on ${resource}`, this.#rows(resource, sql, parameters, extra, (more) => Object.assign(stream, more)));
        return stream;
    }
    /** Adds a message to a database's outbox, and returns its UUID. An agent delivers it after the commit. Bytes are
     * sent unchanged, a string as UTF-8, and any other value as JSON. */
    publish(destination, payload, options = {}, ...extra) {
        return new publisher_js_1.Publisher(this.enlistments, this.hooks, {
            resources: () => this.#branches.keys(),
            publish: (resource, message) => this.#operations.run(`publishing on ${resource}`, async () => {
                if (this.#promotion ?? this.#call)
                    await this.#reachAgents();
                return this.#branch(resource).run([(postgres) => (0, publish_sql_js_1.publishStatement)(message, postgres)], false);
            }),
        }).publish(destination, payload, options, extra);
    }
    /** Opens a branch with options. Call it before the first statement on the resource. */
    open(resource, options) {
        return this.#operations.run(`opening ${resource}`, async () => {
            if (this.#promotion ?? this.#call)
                await this.#reachAgents();
            if (this.#branches.has(resource)) {
                throw (0, errors_js_1.invalid)(`${resource} is already open in this transaction: call open before the first statement`);
            }
            await this.#branch(resource, options).open();
        });
    }
    /** Enlists a connection, or checks one out from a pool, and returns it. */
    enlist(resource, source, options = {}) {
        return this.#operations.run(`enlisting ${resource}`, async () => {
            await this.enlistments.enlist(resource, source, options);
            return this.enlistments.connections[resource];
        });
    }
    /** Takes a named lock until the transaction has ended in every database, and returns its fencing token. */
    lock(name, options = {}) {
        return this.#operations.run('a request for a named lock', async () => {
            this.#state.checkTakesWork();
            if (this.#promotion)
                await this.#promotion.run();
            this.#state.noteOtherWork();
            if (this.#call)
                this.#call.locks = true;
            // The previous transaction holds its locks until its branches are reported.
            await this.#links.reports.flush();
            return (0, locks_js_1.acquire)(this.#links, name, { gtrid: this.gtrid }, options, this.#state.signal, this.#state.token);
        });
    }
    /** Runs `hook` after the global commit, outside the transaction. An error of the hook becomes a process warning.
     * It does not run if the nested scope that has added it fails. */
    afterCommit(hook) {
        if (typeof hook !== 'function')
            throw (0, errors_js_1.invalid)(`afterCommit: the hook is of type ${typeof hook}; pass a function`);
        this.#state.checkTakesWork();
        const level = (0, level_js_1.currentLevel)(this.#state);
        const context = this.#requestContext(level);
        this.hooks.add(() => level?.failure ?? (context ? (0, scope_js_1.inContext)(context, hook) : hook()), () => !level?.failure);
    }
    /** A hook runs in the context in which the transaction began. The middleware begins it before the later ones have
     * stored the request's user or tenant. */
    #requestContext(level) {
        const { servesRequest, guards } = this.enlistments;
        if (!servesRequest)
            return undefined;
        // The context may lead a framework to its finished transaction, even if it is captured after the local COMMIT.
        if (guards.some((guard) => guard.hadManualTransaction && !guard.session.native)) {
            this.#links.safeguards.warnOnce('a commit hook follows a local transaction of an attached source, and will not ' +
                'see the AsyncLocalStorage values that were set after client.middleware(): use client.scope');
            return undefined;
        }
        return (0, scope_js_1.currentScope)()?.localCalls[0]?.context ?? level?.context ?? new node_async_hooks_1.AsyncResource('assent.hook');
    }
    /** For `client.begin`: pools and frameworks that `work` uses take part in this transaction. If `work` throws, the
     * transaction can only roll back. */
    run(work) {
        return this.#operations.run('tx.run', () => this.#links.activity.run(this.remainingMs, () => this.runFunction(work)));
    }
    /** @internal */
    async runFunction(work) {
        this.enlistments.reached = true;
        ++this.#runningFunctions;
        try {
            // A query builder runs when it is awaited, which must happen inside the scope.
            return await (0, scope_js_1.inScope)(this, this.enlistments, async () => await work(this));
        }
        finally {
            --this.#runningFunctions;
            this.enlistments.suspended = false;
        }
    }
    /** Prevents the commit, regardless of later calls. */
    async rollbackOnly(why) {
        this.#state.doom('CLIENT_ROLLBACK', new errors_js_1.AssentError('ABORTED', why, { gtrid: this.#state.gtrid }));
        // The transaction's owner might not otherwise learn of the failure.
        if (this.#state.origin === 'joined')
            await this.#ending.rollback();
    }
    /** Commits in all databases or in none, retrying after lost replies, restarts and leader changes. Throws
     * AbortedError, or UnknownOutcomeError: in that case call it again, or call `client.outcomeOf`. */
    async commit(options = {}) {
        (0, options_js_1.checkOptions)('commit', options, { acknowledge: 'string' });
        (0, ending_js_1.checkAcknowledge)(options);
        this.#refuseInScope('commit');
        return this.#links.activity.run(this.remainingMs + this.#links.commitForMs, () => this.#commit(options));
    }
    /** @internal As `commit`, for the task that has run the transaction's function. */
    commitIn(task, options) {
        task.deadline = new time_js_1.Deadline(Math.min(this.remainingMs, begin_options_js_1.DEFAULT_TIMEOUT_MS) + this.#links.commitForMs);
        return this.#commit(options);
    }
    async #commit(options) {
        if (this.#state.origin !== 'joined')
            await this.#endWork();
        const outcome = await this.#ending.commit(options).catch((error) => {
            if (error instanceof errors_js_1.UnknownOutcomeError && !this.#state.local)
                void this.hooks.runWhenCommitted();
            this.hooks.close();
            throw error;
        });
        this.enlistments.suspended = this.#runningFunctions > 0;
        await this.hooks.run();
        return outcome;
    }
    /** Cancels running calls and rolls back. */
    async rollback() {
        this.#refuseInScope('rollback');
        this.enlistments.warnIfUnreached();
        await this.#ending.rollbackByCaller();
        this.hooks.close();
    }
    /** Rolls back unless commit or rollback was called, and releases the connections. A connection that may still hold a
     * branch is closed. Never rejects. */
    async close() {
        await this.#ending.close();
        this.hooks.close();
    }
    /** @internal Commit was sent, regardless of its result. */
    get commitSent() { return this.#state.commitSent; }
    /** @internal Rolls back after the transaction's function has thrown, and returns the error to throw. */
    giveUp(error) { return this.#ending.giveUp(error); }
    /** @internal */
    causedByTransient(error) {
        // Prisma replaces the driver's error with one of its own.
        return this.#ending.causedByTransient(error, this.enlistments.hasMembers);
    }
    /** @internal For nested scopes, and for the test mode, in which frameworks commit by themselves. */
    checkMayCommit() {
        if (this.#state.signal.aborted)
            throw this.#state.signal.reason;
        if (this.remainingMs === 0)
            this.#state.expire();
        this.#state.checkTakesWork();
    }
    #refuseInScope(method) {
        if (!this.enlistments.hasMembers || this.#runningFunctions === 0)
            return;
        throw (0, errors_js_1.invalid)(`tx.${method} is refused inside client.scope: return from the function to commit, or throw`);
    }
    /** @internal The last step of a joined transaction. */
    async leave(result) {
        await this.#endWork();
        await this.#ending.leave(result).catch((error) => {
            this.#followJoin(error instanceof errors_js_1.UnknownOutcomeError);
            throw error;
        });
        this.#followJoin(true);
    }
    #followJoin(mayCommit) {
        if (this.#call)
            return; // The parking waits for the decision instead.
        const decision = (0, scope_js_1.unscoped)(() => this.#ending.held?.follow(mayCommit && this.hooks.waiting));
        if (mayCommit)
            void this.hooks.runWhenCommitted(decision);
    }
    /** @internal Prevents the commit if any work has failed or is unfinished. */
    async checkWork() {
        const { guards } = this.enlistments;
        await this.#operations.drain();
        for (const guard of guards)
            if (guard.streams)
                await guard.drainStream();
        // A framework call that was not awaited reaches its connection only after some microtasks or ticks. The first
        // check precedes any I/O, so that a running statement cannot finish unnoticed.
        for (const schedule of [timers_js_1.nextTick, timers_js_1.setImmediate]) {
            await new Promise((resolve) => { schedule(resolve); });
            this.#checkComplete();
        }
    }
    #checkComplete() {
        if (this.#state.signal.aborted)
            this.#state.doom('CLIENT_ROLLBACK', this.#state.signal.reason);
        for (const guard of this.enlistments.guards)
            guard.checkComplete();
        this.#operations.checkComplete();
        this.#state.checkAccount();
    }
    /** Stops accepting work. */
    async #endWork() {
        if (this.#state.ended)
            return;
        this.enlistments.warnIfUnreached();
        if (this.workChecked)
            this.#checkComplete();
        else
            await this.checkWork();
        if (this.#state.enforcesDeadline && this.remainingMs === 0)
            this.#state.expire();
        // A branch that is prepared now would keep its locks until the deadline.
        if (this.#links.activity.closed.aborted)
            this.#state.doom('CLIENT_ROLLBACK', (0, activity_js_1.clientClosed)());
        this.#state.ended = true;
    }
    async #execute(resource, statements, { keepOnError, last = false }) {
        if (this.#promotion ?? this.#call)
            await this.#reachAgents();
        for (const { sql } of statements)
            this.#state.rollbacks.noteStatement(resource, sql, true);
        const results = await this.#branch(resource).run(statements.map(({ sql, parameters = [] }) => ({ sql, parameters, keepOnError })), last && !this.#call);
        return results.map((result, index) => {
            const count = result.columns.length > 0 ? result.rows.length : Number(result.rowsAffected);
            const expected = statements[index]?.expect ?? count;
            if (count === expected)
                return (0, rows_js_1.readResult)(result, this.#links.dates);
            throw new errors_js_1.AssentError('UNEXPECTED_ROW_COUNT', `${resource}: statement ${index + 1} changed or returned ` +
                `${count} rows, expected ${expected}`, { gtrid: this.gtrid, resource });
        });
    }
    async *#rows(resource, sql, parameters, extra, onMore) {
        (0, options_js_1.checkNoMore)('tx.stream(resource, sql, [parameters])', extra);
        if (this.#promotion ?? this.#call)
            await this.#reachAgents();
        let columns, read;
        for await (const part of this.#branch(resource).stream({ sql, parameters })) {
            if (part.columns !== columns || !read)
                read = (0, rows_js_1.rowReader)(columns = part.columns, this.#links.dates);
            onMore((0, rows_js_1.readMoreResults)(part.moreResults, this.#links.dates));
            for (const row of part.rows)
                yield read(row);
        }
    }
    #reachAgents() { return this.#promotion?.run() ?? this.#call?.takeTurn(); }
    #nextOpenId() { return `${this.#openId ??= (0, node_crypto_1.randomUUID)()}.${++this.#opens}`; }
    #branch(resource, options) {
        (0, level_js_1.currentLevel)(this.#state)?.noteIrreversible(`a statement through the agent of ${resource}`);
        if (this.#call)
            this.#state.checkTakesWork(); // The branch outlives this call.
        let branch = this.#branches.get(resource);
        if (!branch) {
            if (this.enlistments.has(resource)) {
                throw (0, errors_js_1.invalid)(`${resource} uses an enlisted connection: use tx.connections.${resource}`);
            }
            this.#state.noteOtherWork();
            branch = this.#call?.atAgent(resource, options) ??
                new agent_branch_js_1.AgentBranch(resource, options ?? {}, this.#state, this.#links, () => this.#nextOpenId());
            this.#branches.set(resource, branch);
        }
        return branch;
    }
}
exports.Transaction = Transaction;
/** The transaction or join whose function is running, if any. */
const currentTransaction = () => (0, scope_js_1.currentScope)()?.tx;
exports.currentTransaction = currentTransaction;

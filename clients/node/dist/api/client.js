"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.CoreClient = exports.TRANSACTION_OPTIONS = void 0;
// The client: one for each process, shared by all transactions.
const connections_js_1 = require("../branch/connections.js");
const driver_errors_js_1 = require("../drivers/driver-errors.js");
const messages_js_1 = require("../generated/messages.js");
const begin_options_js_1 = require("../transaction/begin-options.js");
const begin_js_1 = require("../transaction/begin.js");
const ending_js_1 = require("../transaction/ending.js");
const locks_js_1 = require("../transaction/locks.js");
const retries_js_1 = require("../transaction/retries.js");
const transaction_js_1 = require("../transaction/transaction.js");
const agents_js_1 = require("../transport/agents.js");
const activity_js_1 = require("../values/activity.js");
const errors_js_1 = require("../values/errors.js");
const options_js_1 = require("../values/options.js");
const outcome_js_1 = require("../values/outcome.js");
const time_js_1 = require("../values/time.js");
const ask_js_1 = require("./ask.js");
const batch_js_1 = require("./batch.js");
const join_js_1 = require("./join.js");
const snapshot_js_1 = require("./snapshot.js");
const CLOSE_WAIT_MS = 2000;
/** @internal */
exports.TRANSACTION_OPTIONS = { ...begin_options_js_1.BEGIN_OPTIONS, attempts: 'any', acknowledge: 'string' };
const RUN_OPTIONS = { ...begin_options_js_1.BEGIN_OPTIONS, retryForMs: 'any', acknowledge: 'string' };
const isRetryableAbort = (error) => error instanceof errors_js_1.AbortedError && error.retryable;
function splitArguments(method, first, second, extra) {
    (0, options_js_1.checkNoMore)(`client.${method}(options, work)`, typeof first === 'function' ? [second, ...extra] : extra);
    if (typeof first === 'function')
        return [undefined, first];
    if (typeof second === 'function')
        return [first, second];
    throw (0, errors_js_1.invalid)(`${method}: pass a function that does the work: async (tx) => { ... }`);
}
class CoreClient {
    #links;
    /** @internal */
    constructor(links) { this.#links = links; }
    async transaction(first, second, ...extra) {
        const [options = {}, work] = splitArguments('transaction', first, second, extra);
        (0, options_js_1.checkOptions)('transaction', options, exports.TRANSACTION_OPTIONS);
        return this.attempt(options, () => ({ work }));
    }
    /** @internal Makes at most `attempts` attempts. */
    attempt(options, next) {
        (0, ending_js_1.checkAcknowledge)(options);
        if (!((options.attempts ?? 1) >= 0)) {
            throw (0, errors_js_1.invalid)(`attempts is ${String(options.attempts)}: pass a count, such as 3`);
        }
        let left = options.attempts ?? 1;
        return this.#repeat(options, next, ({ transient }) => left-- > 1 && transient);
    }
    async run(first, second, ...extra) {
        const [options = {}, work] = splitArguments('run', first, second, extra);
        (0, options_js_1.checkOptions)('run', options, RUN_OPTIONS);
        (0, ending_js_1.checkAcknowledge)(options);
        const { connections = {} } = options;
        const giveUp = (0, retries_js_1.retryDeadline)(options);
        return this.#repeat(options, () => ({ work }), ({ error, transient, notBegun }) => (transient || (notBegun === true && error instanceof errors_js_1.AssentError && error.retryable)) && giveUp.left > 0 &&
            !Object.values(connections).some((source) => connections_js_1.closedConnections.has(source)));
    }
    async batch(statements, options = {}, ...extra) {
        (0, options_js_1.checkNoMore)('client.batch([statements], options)', extra);
        this.#links.needsCluster('client.batch');
        return this.#admitted.track(() => this.#batch(statements, options));
    }
    async #batch(statements, options) {
        const call = await batch_js_1.BatchCall.create(this.#links, statements, options);
        const giveUp = (0, retries_js_1.retryDeadline)(options);
        const attempt = () => call.run().then((result) => ({ result }), (error) => ({ error, transient: error instanceof errors_js_1.AssentError && error.retryable }));
        return (0, retries_js_1.repeat)(attempt, options.signal, ({ transient }) => transient && giveUp.left > 0)
            .catch((error) => { throw call.finalError(error); });
    }
    get #admitted() {
        this.#links.activity.admit();
        return this.#links.activity;
    }
    #repeat(options, next, mayRetry) {
        const activity = this.#admitted;
        const once = (task) => {
            const { work, finish } = next();
            const run = this.#run(task, options, work);
            return finish ? run.then(finish) : run;
        };
        return activity.run(begin_options_js_1.DEFAULT_TIMEOUT_MS, (task) => (0, retries_js_1.repeat)(() => once(task), options.signal, (failed) => !activity.closed.aborted && mayRetry(failed)));
    }
    async #run(task, options, work) {
        let tx;
        try {
            tx = await (0, begin_js_1.begin)(this.#links, options);
            if (tx.alreadyCommitted)
                return { result: undefined };
            if (tx.remainingMs < Infinity)
                task.deadline = new time_js_1.Deadline(tx.remainingMs + agents_js_1.DEADLINE_SLACK_MS);
            let result;
            try {
                result = await tx.runFunction(work);
            }
            catch (thrown) {
                const error = await tx.giveUp(thrown);
                // A function that has committed manually must not run again.
                if (tx.commitSent || error instanceof errors_js_1.AtomicityViolatedError)
                    return { error, transient: false };
                const transient = isRetryableAbort(error) || (0, driver_errors_js_1.isTransientError)('STATEMENT', error) ||
                    tx.causedByTransient(error);
                return { error, transient };
            }
            await tx.commitIn(task, options);
            return { result };
        }
        catch (error) {
            // Without a transaction, the error comes from a pool that could not provide a connection.
            const transient = isRetryableAbort(error) || (!tx && (0, driver_errors_js_1.causesOf)(error).some(driver_errors_js_1.isTransientConnectError));
            return { error, transient, notBegun: !tx };
        }
        finally {
            await tx?.close();
        }
    }
    /** Begins a transaction for manual control: call `commit` or `rollback`, and finally `close`. */
    async begin(options = {}, ...extra) {
        (0, options_js_1.checkNoMore)('client.begin(options), or client.transaction(options, work)', extra);
        (0, options_js_1.checkOptions)('begin', options, begin_options_js_1.BEGIN_OPTIONS);
        for (const [resource, source] of Object.entries(options.connections ?? {})) {
            if ((0, connections_js_1.isFramework)(source, this.#links.poolOf(source)))
                throw (0, connections_js_1.needsScope)(resource);
        }
        return this.#admitted.track(() => (0, begin_js_1.begin)(this.#links, options), begin_options_js_1.DEFAULT_TIMEOUT_MS);
    }
    /** Runs `work` on a read-only view of these resources, and returns its result. The view sees each transaction in all
     * of them or in none, and every one that was acknowledged before. It takes no row locks. */
    async snapshot(resources, work, options = {}, ...extra) {
        (0, options_js_1.checkNoMore)('client.snapshot([resources], work, options)', extra);
        this.#links.needsCluster('client.snapshot');
        return this.#admitted.run(Infinity, (task) => (0, snapshot_js_1.snapshot)(this.#links, task, resources, work, options));
    }
    /** Runs `work` in a caller's transaction; `context` is the request's `assent-transaction` header. Respond only after
     * this has resolved, so that the caller can commit. If `work` throws, the whole transaction is rolled back. */
    async join(context, work, options = {}, ...extra) {
        (0, options_js_1.checkNoMore)('client.join(context, work, options)', extra);
        return (0, join_js_1.join)(this.#links, context, work, options);
    }
    /** As `tx.publish`, in the scope, transaction or join whose function is running. Rejects if there is none. */
    async publish(destination, payload, options = {}, ...extra) {
        const tx = (0, transaction_js_1.currentTransaction)();
        if (tx?.enlistments.links === this.#links)
            return tx.publish(destination, payload, options, ...extra);
        throw (0, errors_js_1.invalid)('publish needs a transaction of this client: call it inside client.scope or client.transaction');
    }
    /** In the test mode: the messages of the committed transactions, oldest first. */
    publishedMessages() { return [...this.#published]; }
    /** In the test mode: forgets those messages. */
    clearPublishedMessages() { this.#published.length = 0; }
    get #published() {
        if (this.#links.testMode)
            return this.#links.published;
        throw (0, errors_js_1.invalid)('only the test mode records messages: create the client with {testMode: true}');
    }
    /** Takes a named lock for this process. Inside a transaction, use `tx.lock`. */
    async lock(name, options = {}, ...extra) {
        (0, options_js_1.checkNoMore)('const lock = await client.lock(name, options)', extra);
        this.#links.needsCluster('client.lock');
        this.#links.activity.admit();
        return locks_js_1.NamedLock.acquire(this.#links, name, options);
    }
    /** Runs a read-only query on several databases, as `assentctl ask` does. Rejects unless all of them answer. */
    async ask(sql, options = {}) {
        this.#links.needsCluster('client.ask');
        return this.#admitted.track(() => (0, ask_js_1.ask)(this.#links, sql, options));
    }
    /** Returns the outcome of any process's transaction, without changing it. A transaction whose Commit never reached
     * the coordinator is ABORTED at its deadline. */
    async outcomeOf(gtrid, options = {}) {
        (0, options_js_1.checkOptions)('outcomeOf', options, { waitMs: 'any', signal: 'object' });
        this.#links.needsCluster('client.outcomeOf');
        if (this.#links.activity.closed.aborted)
            throw (0, activity_js_1.clientClosed)();
        const { waitMs = 0, signal } = options;
        const { coordinators, beginForMs, reports } = this.#links;
        try {
            await reports.flush(); // The leader learns of a one-phase commit from its report.
            const { reply, failure } = await coordinators.call(messages_js_1.Get, { gtrid }, {
                // During a leader election, no node can report the outcome.
                giveUp: new time_js_1.Deadline(Math.max(waitMs, beginForMs)),
                settled: ({ transaction }) => waitMs === 0 || (0, outcome_js_1.wordOf)(transaction?.outcome ?? 'UNKNOWN') !== 'UNKNOWN',
                signal,
            });
            if (!reply)
                return (0, outcome_js_1.unknownBecause)(failure.message);
            return reply.transaction ? (0, outcome_js_1.readTransaction)(reply.transaction) : outcome_js_1.UNKNOWN;
        }
        catch (error) {
            throw error instanceof time_js_1.Interrupted ? error.reason : error;
        }
    }
    /** Refuses new work, waits for running transactions, joins, held sessions and hooks, releases the named locks, and
     * disconnects. Called from a transaction's function, it disconnects after that transaction has ended. */
    close() { return this.#links.activity.close(() => this.#disconnect()); }
    async #disconnect() {
        const { agents, attendance, coordinators, holding, locks, reports } = this.#links;
        const releasing = [...holding.running, ...[...locks].map((lock) => lock.release())];
        await (0, time_js_1.finishesWithin)(Promise.allSettled(releasing), CLOSE_WAIT_MS);
        await reports.close();
        await attendance.leave();
        agents.close();
        coordinators.close();
    }
}
exports.CoreClient = CoreClient;

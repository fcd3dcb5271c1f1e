"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.Activity = exports.clientClosed = void 0;
// The running work of a client, which `client.close` waits for.
const node_events_1 = require("node:events");
const errors_js_1 = require("./errors.js");
const patch_js_1 = require("./patch.js");
const scope_js_1 = require("./scope.js");
const time_js_1 = require("./time.js");
// The limit is short because the transaction's owner may be waiting for this process to exit.
const HOOKS_WAIT_MS = 5000;
// A task's deadline can change.
const RECHECK_MS = 1000;
const clientClosed = () => new errors_js_1.AssentError('UNAVAILABLE', 'the client is closed: create a new one');
exports.clientClosed = clientClosed;
class Activity {
    #tasks = new Set();
    #polls = new Set();
    #closed = new AbortController();
    /** Set from the start of `close`. Resolved and replaced whenever a task ends. */
    #changed;
    #shutdown;
    constructor() { (0, node_events_1.setMaxListeners)(0, this.closed); }
    /** Aborted when the client stops waiting and disconnects. */
    get closed() { return this.#closed.signal; }
    /** Refuses new work after `close`, except that of a task which is being waited for. */
    admit() {
        if (this.#changed && (this.closed.aborted || this.#enclosing().length === 0))
            throw (0, exports.clientClosed)();
    }
    /** For work that calls the application. `close` waits for it for at most `limitMs` from now. */
    run(limitMs, work) {
        return this.track((task) => (0, scope_js_1.inTask)(task, () => work(task)), limitMs);
    }
    /** For work that has time limits of its own. */
    async track(work, limitMs = Infinity) {
        const task = { deadline: new time_js_1.Deadline(limitMs), parent: (0, scope_js_1.currentTask)() };
        this.#tasks.add(task);
        try {
            return await work(task);
        }
        finally {
            this.#tasks.delete(task);
            task.parent = undefined;
            if (this.#changed)
                this.#notify();
        }
    }
    /** For a wait for the outcome that commit hooks or held sessions need. */
    async poll(outcome) {
        this.#polls.add(outcome);
        return outcome.finally(() => this.#polls.delete(outcome));
    }
    /** Waits for all work, and calls `disconnect` once. A call from inside a task returns when only such tasks remain. */
    async close(disconnect) {
        const enclosing = this.#enclosing();
        for (const task of enclosing)
            task.closes = true;
        this.#notify();
        this.#shutdown ??= this.#drain().then(disconnect);
        await (enclosing.length > 0 ? this.#waitFor(({ closes }) => !closes) : this.#shutdown);
    }
    async #drain() {
        await this.#waitFor(() => true);
        await (0, time_js_1.finishesWithin)(Promise.allSettled(this.#polls), HOOKS_WAIT_MS);
        await this.#waitFor(() => true, () => { this.#closed.abort((0, exports.clientClosed)()); });
    }
    /** `onIdle` runs before another task can start. */
    async #waitFor(counts, onIdle = patch_js_1.ignore) {
        while (this.#changed && [...this.#tasks].some((task) => counts(task) && task.deadline.left > 0)) {
            await (0, time_js_1.finishesWithin)(this.#changed.promise, RECHECK_MS);
        }
        onIdle();
    }
    #notify() {
        this.#changed?.resolve(undefined);
        this.#changed = Promise.withResolvers();
    }
    #enclosing() {
        const tasks = [];
        for (let task = (0, scope_js_1.currentTask)(); task; task = task.parent)
            if (this.#tasks.has(task))
                tasks.push(task);
        return tasks;
    }
}
exports.Activity = Activity;

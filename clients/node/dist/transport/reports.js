"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.Reports = exports.REPORT_FOR_MS = void 0;
// Reports the branches that this process has committed. A report is sent with the next call to the coordinators, or
// separately if none follows.
const messages_js_1 = require("../generated/messages.js");
const patch_js_1 = require("../values/patch.js");
const time_js_1 = require("../values/time.js");
const timers_js_1 = require("../values/timers.js");
const coordinators_js_1 = require("./coordinators.js");
const failure_js_1 = require("./failure.js");
exports.REPORT_FOR_MS = 1000;
const ALONE_AFTER_MS = 250; // Well before finish_grace (2 s) has passed.
// Outlasts an election: a new leader learns the outcome of a one-phase commit only from a report.
const RETRIED_FOR_MS = 30_000;
const PER_CALL_MAX = 256;
const WAITING_MAX = 16_384; // Beyond it new ones are dropped.
class Reports {
    coordinators;
    field;
    #waiting = [];
    #timer;
    /** The flushes that the timer has started. */
    #flushing;
    #closed = false;
    /** By gid, oldest first. */
    #firstFailure = new Map();
    /** With `unused` it reports the gtrids of unused transactions instead. */
    constructor(coordinators, field = 'gids') {
        this.coordinators = coordinators;
        this.field = field;
    }
    add(gids) {
        this.#waiting.push(...gids.slice(0, WAITING_MAX - this.#waiting.length));
        if (this.#waiting.length === 0 || this.#timer)
            return;
        this.#timer = (0, timers_js_1.setTimeout)(() => {
            this.#timer = undefined;
            this.#flushing = Promise.allSettled([this.#flushing, this.flush()]).then(patch_js_1.ignore);
        }, ALONE_AFTER_MS);
        // The timer must not keep the process alive.
        this.#timer.unref();
    }
    /** Takes the oldest reports of one group for a request that is about to be sent. If it fails, `add` them again: a
     * duplicate report is harmless. */
    take(group = (0, coordinators_js_1.groupOf)(this.#waiting[0] ?? '')) {
        const taken = [];
        const rest = [];
        for (const gid of this.#waiting)
            ((0, coordinators_js_1.groupOf)(gid) === group && taken.length < PER_CALL_MAX ? taken : rest).push(gid);
        this.#waiting = rest;
        return taken;
    }
    /** Sends the queued reports. */
    async flush() {
        const calls = [];
        for (let some = this.take(); some.length > 0; some = this.take())
            calls.push(this.#send(some));
        await Promise.all(calls);
    }
    async #send(ids) {
        const { failure } = await this.coordinators.call(messages_js_1.ReportFinished, { [this.field]: ids }, { giveUp: new time_js_1.Deadline(exports.REPORT_FOR_MS), group: (0, coordinators_js_1.groupOf)(ids[0] ?? '') });
        if (failure && (0, failure_js_1.mayAskAgain)(failure) && this.field === 'gids' && !this.#closed)
            this.#retryLater(ids);
    }
    #retryLater(gids) {
        const now = timers_js_1.performance.now();
        for (const gid of gids)
            if (!this.#firstFailure.has(gid))
                this.#firstFailure.set(gid, now);
        this.add(gids.filter((gid) => now - (this.#firstFailure.get(gid) ?? now) < RETRIED_FOR_MS));
        for (const [gid, at] of this.#firstFailure) {
            if (now - at < 2 * RETRIED_FOR_MS)
                break;
            this.#firstFailure.delete(gid);
        }
    }
    async close() {
        (0, timers_js_1.clearTimeout)(this.#timer);
        this.#closed = true;
        await Promise.all([this.#flushing, this.flush()]);
    }
}
exports.Reports = Reports;

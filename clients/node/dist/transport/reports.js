"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.Reports = exports.REPORT_FOR_MS = void 0;
// The news that this process has committed branches on its own connections: it rides in the next call
// that goes to the coordinators anyway, or goes out alone when none comes. A lost report costs no more
// than the coordinator's finish_grace: the agent then looks, and finds the branch committed.
const messages_js_1 = require("../generated/messages.js");
const time_js_1 = require("../values/time.js");
const timers_js_1 = require("../values/timers.js");
const coordinators_js_1 = require("./coordinators.js");
exports.REPORT_FOR_MS = 1000;
const ALONE_AFTER_MS = 250; // Well before finish_grace (2 s) has passed.
const PER_CALL_MAX = 256;
const WAITING_MAX = 16_384; // Beyond it new ones are dropped.
class Reports {
    coordinators;
    field;
    #waiting = [];
    #timer;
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
            this.flush().catch(() => undefined); // The client was closed.
        }, ALONE_AFTER_MS);
        // A process that has nothing else to do may end.
        this.#timer.unref();
    }
    /** Takes the oldest of one group for a request that is about to go out. If it fails, `add` them again: reporting
     * twice is harmless. */
    take(group = (0, coordinators_js_1.groupOf)(this.#waiting[0] ?? '')) {
        const taken = [];
        const rest = [];
        for (const gid of this.#waiting)
            ((0, coordinators_js_1.groupOf)(gid) === group && taken.length < PER_CALL_MAX ? taken : rest).push(gid);
        this.#waiting = rest;
        return taken;
    }
    /** Sends those that are waiting now. */
    async flush() {
        const calls = [];
        for (let some = this.take(); some.length > 0; some = this.take()) {
            calls.push(this.coordinators.call(messages_js_1.ReportFinished, { [this.field]: some }, { giveUp: new time_js_1.Deadline(exports.REPORT_FOR_MS), group: (0, coordinators_js_1.groupOf)(some[0] ?? '') }));
        }
        await Promise.all(calls);
    }
    close() {
        (0, timers_js_1.clearTimeout)(this.#timer);
        return this.flush();
    }
}
exports.Reports = Reports;

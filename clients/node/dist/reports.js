"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.Reports = void 0;
// The news that this process has committed branches on its own connections: it rides in the next call
// that goes to the coordinators anyway, or goes out alone when none comes. A lost report costs no more
// than the coordinator's finish_grace: the agent then looks, and finds the branch committed.
const coordinators_js_1 = require("./coordinators.js");
const ALONE_AFTER_MS = 250; // Well before finish_grace (2 s) has passed.
const PER_CALL_MAX = 256;
const WAITING_MAX = 16_384; // Beyond it new ones are dropped.
class Reports {
    send;
    #waiting = [];
    #timer;
    constructor(send) {
        this.send = send;
    }
    add(gids) {
        this.#waiting.push(...gids.slice(0, WAITING_MAX - this.#waiting.length));
        if (this.#waiting.length === 0 || this.#timer)
            return;
        this.#timer = setTimeout(() => {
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
    async flush() {
        for (let some = this.take(); some.length > 0; some = this.take())
            await this.send(some);
    }
    close() {
        clearTimeout(this.#timer);
        return this.flush();
    }
}
exports.Reports = Reports;

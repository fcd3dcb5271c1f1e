"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.Waiters = void 0;
// The checkouts that wait for a connection of one pool. Few pools show them, so they are counted here.
const timers_js_1 = require("../../values/timers.js");
// A shorter wait may be for a new connection. Releasing a held session then would close yet another one.
const EXHAUSTED_AFTER_MS = 40;
class Waiters {
    /** Oldest first. */
    #waiting = new Set();
    get exhausted() {
        const [oldest] = this.#waiting;
        return oldest !== undefined && timers_js_1.performance.now() - oldest.since >= EXHAUSTED_AFTER_MS;
    }
    /** Returns the function that ends the wait. */
    add() {
        const waiter = { since: timers_js_1.performance.now() };
        this.#waiting.add(waiter);
        return () => { this.#waiting.delete(waiter); };
    }
}
exports.Waiters = Waiters;

"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.tick = exports.Backoff = exports.Interrupted = exports.Deadline = void 0;
exports.sleep = sleep;
exports.rethrowInterrupted = rethrowInterrupted;
exports.finishesWithin = finishesWithin;
// Deadlines and delays. They use the monotonic clock, never the wall clock.
const patch_js_1 = require("./patch.js");
const timers_js_1 = require("./timers.js");
class Deadline {
    #at;
    constructor(ms) { this.#at = ms === Infinity ? ms : timers_js_1.performance.now() + ms; }
    /** Whole milliseconds, never negative. */
    get left() {
        return this.#at === Infinity ? Infinity : Math.max(0, Math.ceil(this.#at - timers_js_1.performance.now()));
    }
}
exports.Deadline = Deadline;
/** The caller's signal interrupted a call or a sleep; `reason` is the signal's. The request may have taken effect. */
class Interrupted extends Error {
    reason;
    constructor(reason) {
        super('interrupted');
        this.reason = reason;
    }
}
exports.Interrupted = Interrupted;
/** Rejects only with Interrupted. */
async function sleep(ms, signal) {
    await finishesWithin(new Promise(patch_js_1.ignore), ms, signal);
    if (signal?.aborted)
        throw new Interrupted(signal.reason);
}
/** Delays between retries. They double from 10 ms, have jitter so that clients do not retry simultaneously, and are
 * never shorter than the server requested. */
class Backoff {
    most;
    #next = 10;
    constructor(most = 500) {
        this.most = most;
    }
    next(atLeast = 0) {
        const delay = this.#next * (0.5 + Math.random() / 2);
        this.#next = Math.min(2 * this.#next, this.most);
        return Math.max(delay, atLeast);
    }
}
exports.Backoff = Backoff;
function rethrowInterrupted(error) { throw error instanceof Interrupted ? error.reason : error; }
/** Whether `work` settles before the timeout expires or the signal is aborted. Never rejects. */
function finishesWithin(work, ms, signal) {
    return new Promise((resolve) => {
        const end = (finished) => {
            (0, timers_js_1.clearTimeout)(timer);
            signal?.removeEventListener('abort', giveUp);
            resolve(finished);
        };
        const giveUp = () => { end(false); };
        const timer = ms === Infinity ? undefined : (0, timers_js_1.setTimeout)(giveUp, ms);
        work.then(() => { end(true); }, () => { end(true); });
        if (signal?.aborted)
            giveUp();
        else
            signal?.addEventListener('abort', giveUp);
    });
}
let clock = 0;
/** Orders levels, savepoints, statements and calls. */
const tick = () => ++clock;
exports.tick = tick;

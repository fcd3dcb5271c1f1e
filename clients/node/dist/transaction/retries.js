"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.retryDeadline = retryDeadline;
exports.repeat = repeat;
// Retries a transaction after transient errors.
const errors_js_1 = require("../values/errors.js");
const time_js_1 = require("../values/time.js");
function retryDeadline({ retryForMs = 30_000 }) {
    if (typeof retryForMs === 'number' && retryForMs >= 0)
        return new time_js_1.Deadline(retryForMs);
    throw (0, errors_js_1.invalid)(`retryForMs is ${String(retryForMs)}: pass a number of milliseconds, such as 30000`);
}
async function repeat(attempt, signal, mayRetry) {
    const backoff = new time_js_1.Backoff();
    for (;;) {
        const run = await attempt();
        if ('result' in run)
            return run.result;
        const { error } = run;
        // Another transaction with the key committed first, so the next Begin reports the key as committed.
        const again = mayRetry(run) || (error instanceof errors_js_1.AbortedError && error.reason === 'KEY_CONFLICT');
        if (!again)
            throw error;
        await (0, time_js_1.sleep)(backoff.next(), signal).catch(() => { throw error; });
    }
}

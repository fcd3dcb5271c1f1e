"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.runNested = runNested;
// Runs a scope as savepoints in the enclosing transaction.
const level_js_1 = require("../../branch/level.js");
const errors_js_1 = require("../../values/errors.js");
const scope_js_1 = require("../../values/scope.js");
const time_js_1 = require("../../values/time.js");
const members_js_1 = require("./members.js");
async function runNested(tx, participants, work, { signal, timeoutMs } = {}) {
    const { operations, state } = tx.enlistments;
    const deadline = new time_js_1.Deadline(timeoutMs || Infinity);
    const checkLimits = () => {
        signal?.throwIfAborted();
        if (deadline.left === 0)
            throw new errors_js_1.AssentError('ABORTED', 'the nested scope took longer than timeoutMs');
    };
    const run = async () => {
        const level = new level_js_1.Level(state, (0, level_js_1.currentLevel)(state));
        for (const { framework } of participants)
            if (framework.flushEnclosing)
                await framework.flushEnclosing();
        return (0, scope_js_1.within)({ level }, () => new members_js_1.Members(participants, work, level).workNested(tx, level, checkLimits));
    };
    // As an operation it prevents the commit while it runs. Its failure must not.
    const [settled] = await operations.run('a nested scope', () => Promise.allSettled([run()]));
    if (settled.status === 'rejected')
        throw settled.reason;
    return settled.value;
}

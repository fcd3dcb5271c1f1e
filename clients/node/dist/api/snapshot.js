"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.snapshot = snapshot;
// A read-only transaction that sees the same global transactions in all its databases.
const node_util_1 = require("node:util");
const own_branches_js_1 = require("../branch/own-branches.js");
const begin_calls_js_1 = require("../transaction/begin-calls.js");
const begin_options_js_1 = require("../transaction/begin-options.js");
const begin_plan_js_1 = require("../transaction/begin-plan.js");
const begin_js_1 = require("../transaction/begin.js");
const state_js_1 = require("../transaction/state.js");
const transaction_js_1 = require("../transaction/transaction.js");
const errors_js_1 = require("../values/errors.js");
const options_js_1 = require("../values/options.js");
const patch_js_1 = require("../values/patch.js");
const time_js_1 = require("../values/time.js");
const OPTIONS = { label: 'string', timeoutMs: 'any', signal: 'object', traceparent: 'any' };
const END_FOR_MS = 5000;
function check(resources, work, options) {
    if (!Array.isArray(resources) || resources.length === 0 || resources.some((name) => typeof name !== 'string')) {
        throw (0, errors_js_1.invalid)(`snapshot: the resources are ${(0, node_util_1.inspect)(resources, { depth: 0 })}; pass an array of at least one name`);
    }
    if (typeof work !== 'function')
        throw (0, errors_js_1.invalid)('snapshot: write client.snapshot([resources], work, options)');
    (0, options_js_1.checkOptions)('snapshot', options, OPTIONS);
    (0, begin_options_js_1.checkBeginValues)(options);
}
/** `work` gets no scope: pools, frameworks and a surrounding transaction do not notice the snapshot. */
async function snapshot(links, task, resources, work, options) {
    check(resources, work, options);
    const { signal } = options;
    signal?.throwIfAborted();
    await links.reports.flush(); // The commit barrier waits for unreported branches.
    const obtained = await (0, begin_calls_js_1.obtain)(new begin_plan_js_1.BeginPlan(links, options, new Map(), resources), links.beginForMs, signal)
        .catch((error) => { throw error instanceof time_js_1.Interrupted ? error.reason : error; });
    const { gtrid, token, isolation } = obtained.begun.reply;
    const state = new state_js_1.State(gtrid, token, new time_js_1.Deadline(obtained.remainingMs), 'begun', signal);
    state.adopt(obtained);
    task.deadline = state.deadline;
    const tx = new transaction_js_1.Transaction(state, { ...links, commitForMs: Math.min(links.commitForMs, END_FOR_MS) }, new own_branches_js_1.OwnBranches());
    tx.enlistments.reached = true;
    try {
        if (isolation !== 'SNAPSHOT')
            throw (0, errors_js_1.invalid)(begin_js_1.NO_ISOLATION);
        const result = await work({ gtrid, execute: tx.execute.bind(tx), executeBatch: tx.executeBatch.bind(tx), stream: tx.stream.bind(tx) });
        // Commit only frees the sessions: a read that has returned is valid whatever the outcome.
        await tx.commit().catch(patch_js_1.ignore);
        return result;
    }
    finally {
        await tx.close();
    }
}

"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.beginAgain = beginAgain;
const patch_js_1 = require("../values/patch.js");
const begin_calls_js_1 = require("./begin-calls.js");
const begin_plan_js_1 = require("./begin-plan.js");
// The coordinator's deadline may be later than the client's by this much.
const LATE_MAX_MS = 1000;
// A transaction loses the time that it waits for its next user, which matters if its timeout is shorter than this.
const REUSE_MIN_MS = 10_000;
const isUntouched = (state) => !state.pinned && !state.ended && !state.doomed && state.deadline.left > 0;
function putBack({ plan: { kind, links: { ahead } }, begun }) {
    if (kind !== undefined && (begun.chain > 0 || begun.reply.remainingMs >= REUSE_MIN_MS))
        ahead.keep(kind, begun);
    else
        ahead.discard([begun]).catch(patch_js_1.ignore);
}
/** Returns the connection's branch. Undefined: the transaction is unchanged, and the branch must be added to it. */
async function beginAgain(state, resource, held) {
    const { obtained: first, deadline: { left } } = state;
    if (!first || !isUntouched(state))
        return undefined;
    const { links, options } = first.plan;
    if (options.clientKey || (options.protocol ?? '2pc') !== '2pc')
        return undefined;
    if (!first.plan.isIntegrated(held) && !first.plan.allowsOnePhase(held))
        return undefined;
    const timeoutMs = first.remainingMs - left > LATE_MAX_MS ? left : options.timeoutMs;
    const plan = new begin_plan_js_1.BeginPlan(links, { ...options, timeoutMs }, new Map([[resource, held]]));
    // AddBranch meets the same problem, and reports it as a failure of this transaction.
    const second = await (0, begin_calls_js_1.obtain)(plan, Math.min(links.beginForMs, left), state.signal).catch(patch_js_1.ignore);
    if (!second)
        return undefined;
    const [branch] = second.begun.reply.branches;
    if (!branch?.statements || second.begun.reply.isolation !== plan.isolation || !isUntouched(state)) {
        putBack(second);
        return undefined;
    }
    state.adopt(second);
    putBack(first);
    return branch;
}

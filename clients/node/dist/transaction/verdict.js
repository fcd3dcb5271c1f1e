"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.verdictRequest = void 0;
exports.verdictIn = verdictIn;
exports.awaitVerdict = awaitVerdict;
const messages_js_1 = require("../generated/messages.js");
const outcome_js_1 = require("../values/outcome.js");
const patch_js_1 = require("../values/patch.js");
const time_js_1 = require("../values/time.js");
const CONFIRMED = ['COMMITTED', 'READ_ONLY'];
const HEURISTIC = ['HEURISTIC_ROLLBACK', 'HEURISTIC_COMMIT', 'HAZARD'];
/** Undefined: the outcome, or the end of a vanished branch, is not known yet. */
function verdictIn({ transaction }, { vanished }) {
    if (!transaction || !(0, outcome_js_1.isSettled)(transaction))
        return undefined;
    const known = (0, outcome_js_1.readTransaction)(transaction);
    const { branches } = transaction;
    if (known.heuristic || branches.some(({ state }) => HEURISTIC.includes(state)))
        return { ...known, heuristic: true };
    const confirmed = branches.filter(({ state }) => CONFIRMED.includes(state)).map(({ gid }) => gid);
    return known.applied || vanished.every(({ gid }) => confirmed.includes(gid)) ? known : undefined;
}
/** The agent must not interpret the absence of a vanished branch as this client's commit. */
const verdictRequest = ({ gtrid, vanished }) => ({ gtrid, missing: vanished.map(({ gid }) => gid) });
exports.verdictRequest = verdictRequest;
/** Never rejects. */
async function awaitVerdict(state, { coordinators, commitForMs }) {
    const answer = await coordinators.call(messages_js_1.Get, (0, exports.verdictRequest)(state), { giveUp: new time_js_1.Deadline(commitForMs), settled: (reply) => verdictIn(reply, state) !== undefined }).catch(patch_js_1.ignore);
    const resources = state.vanished.map(({ resource }) => resource).join(', ');
    return (answer?.reply && verdictIn(answer.reply, state)) ?? (0, outcome_js_1.unknownBecause)(`another session has ended its prepared branch in ${resources}, and the agent has not confirmed the commit`);
}

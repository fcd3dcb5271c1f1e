"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.obtain = obtain;
exports.readBegun = readBegun;
exports.beginError = beginError;
exports.discard = discard;
// Obtains transactions from the coordinators, and returns those that were not needed.
const grpc_js_1 = require("@grpc/grpc-js");
const messages_js_1 = require("../generated/messages.js");
const coordinators_js_1 = require("../transport/coordinators.js");
const failure_js_1 = require("../transport/failure.js");
const reports_js_1 = require("../transport/reports.js");
const errors_js_1 = require("../values/errors.js");
const outcome_js_1 = require("../values/outcome.js");
const patch_js_1 = require("../values/patch.js");
const time_js_1 = require("../values/time.js");
const timers_js_1 = require("../values/timers.js");
const TRACEPARENT = 'traceparent';
// A Commit begins the next transaction in its own group. With several groups, the load moves on after this many.
const CHAIN_MAX = 8;
/** Takes a transaction that was begun ahead, or calls Begin. Rejects with an AssentError, or Interrupted. */
async function obtain(plan, forMs, signal) {
    const { links: { ahead, coordinators }, kind, traceparent } = plan;
    const { begun, again = false } = kind === undefined ? {} : ahead.take(kind);
    if (begun) {
        // The coordinator allows for the wait only if a Commit has begun the transaction.
        const remainingMs = begun.reply.remainingMs - (begun.chain > 0 ? 0 : timers_js_1.performance.now() - begun.since);
        const movesOn = coordinators.severalGroups && begun.chain >= CHAIN_MAX;
        return { plan, kind, begun, remainingMs, traceparent: '', again: again && !movesOn };
    }
    const headers = traceparent ? new Map([[TRACEPARENT, traceparent]]) : undefined;
    const fresh = await callBegin(plan, new time_js_1.Deadline(forMs), signal, headers);
    const { remainingMs } = fresh.reply;
    return { plan, kind, begun: fresh, remainingMs, traceparent: headers?.get(TRACEPARENT) ?? '', again };
}
/** If an active transaction has the same key, this waits for its outcome. */
async function callBegin(plan, giveUp, signal, headers) {
    const { links: { coordinators, reports, attendance, templates }, options: { clientKey } } = plan;
    for (;;) {
        // With several groups it is not known which of them receives the call.
        const finished = coordinators.severalGroups ? [] : reports.take();
        const since = timers_js_1.performance.now();
        const { offer } = templates;
        const { reply, endpoint, failure } = await coordinators.call(messages_js_1.Begin, { ...plan.request(offer), finished }, { giveUp, mayRepeat: failure_js_1.mayBeginAgain, signal, headers, group: plan.snapshotOf ? coordinators_js_1.FIRST_GROUP : coordinators_js_1.ANY_GROUP });
        if (reply) {
            coordinators.noteBegun(reply, endpoint);
            attendance.attend(endpoint);
            return readBegun(plan.links, offer, reply, since, 0);
        }
        reports.add(finished);
        if (plan.snapshotOf && failure.code === grpc_js_1.status.FAILED_PRECONDITION) {
            throw new errors_js_1.AssentError('UNAVAILABLE', failure.message, { retryable: true });
        }
        const { gtrid, reason } = failure;
        if (reason !== 'KEY_IN_USE' || !gtrid || giveUp.left === 0)
            throw beginError(failure, clientKey);
        const waited = await coordinators.call(messages_js_1.Get, { gtrid }, {
            giveUp, signal, settled: ({ transaction }) => (0, outcome_js_1.wordOf)(transaction?.outcome ?? 'UNKNOWN') !== 'UNKNOWN'
        });
        // Get is denied at once if the transaction belongs to another service.
        if (waited.failure || giveUp.left === 0)
            throw beginError(failure, clientKey);
    }
}
/** Expands the templates of a reply. If that fails, it discards the transaction and throws. */
function readBegun({ ahead, coordinators: { disruptions } }, offer, reply, since, chain) {
    try {
        return { reply: { ...reply, branches: reply.branches.map((one) => offer.expand(one)) }, since, disruptions, chain };
    }
    catch (error) {
        ahead.discard([{ reply, since, disruptions, chain }]).catch(patch_js_1.ignore);
        throw error;
    }
}
function beginError(failure, clientKey = '') {
    const { message, gtrid, reason } = failure;
    if (reason === 'KEY_IN_USE') {
        return new errors_js_1.AssentError('KEY_IN_USE', `client key ${JSON.stringify(clientKey)} belongs to transaction ${gtrid}, ` +
            'which is still active: retry once client.outcomeOf(error.gtrid) reports its outcome', { gtrid, retryable: true });
    }
    const code = (0, failure_js_1.isDenied)(failure) ? 'ACCESS_DENIED' : reason === 'UNKNOWN_RESOURCE' ? 'UNKNOWN_RESOURCE' :
        failure.code === grpc_js_1.status.RESOURCE_EXHAUSTED ? 'LIMIT' : (0, failure_js_1.mayBeginAgain)(failure) ? 'UNAVAILABLE' : 'INVALID_ARGUMENT';
    return new errors_js_1.AssentError(code, `${message}. No transaction was begun`, { retryable: (0, failure_js_1.mayBeginAgain)(failure) });
}
/** Ends transactions that have done no work. */
async function discard(coordinators, unused) {
    const report = new reports_js_1.Reports(coordinators, 'unused');
    report.add(unused.map(({ reply }) => reply.gtrid));
    await report.close();
    // A transaction from Begin is not discarded by an older coordinator, or if it has a branch. Unlike Rollback, an empty
    // Commit is not listed as an abort.
    await Promise.all(unused.filter(({ chain }) => chain === 0).map(({ reply: { gtrid, token, branches, onePhase } }) => coordinators.call(messages_js_1.Commit, {
        gtrid, token, localCommit: onePhase ? 'NEVER' : undefined,
        tickets: branches.map(({ gid }) => ({ gid, readOnly: true })),
    }, { giveUp: new time_js_1.Deadline(reports_js_1.REPORT_FOR_MS) })));
}

"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.isSettled = exports.wordOf = exports.unknownBecause = exports.UNKNOWN = void 0;
exports.isTransientAbort = isTransientAbort;
exports.readReply = readReply;
exports.readTransaction = readTransaction;
// The outcome of a transaction, as the coordinators report it.
const database_errors_js_1 = require("../generated/database-errors.js");
exports.UNKNOWN = { outcome: 'UNKNOWN', applied: false, pending: [], heuristic: false };
const unknownBecause = (why) => ({ ...exports.UNKNOWN, why });
exports.unknownBecause = unknownBecause;
/** An unrecognized value from a newer coordinator counts as UNKNOWN. */
const wordOf = (outcome) => outcome === 'UNSPECIFIED' ? 'UNKNOWN' : outcome;
exports.wordOf = wordOf;
const isSettled = ({ outcome }) => (0, exports.wordOf)(outcome) !== 'UNKNOWN';
exports.isSettled = isSettled;
function isTransientAbort({ reason, branchCause }) {
    switch (reason) {
        case 'DEADLINE_PASSED':
        case 'PREPARE_TIMEOUT':
        case 'AGENT_UNREACHABLE':
        case 'PRESUMED':
        case 'LOG_REFUSED':
        case 'CLIENT_GONE':
        case 'DEADLOCK':
        case 'JOIN_UNFINISHED':
            return true;
        // Also reported for a branch that a failed statement has ended.
        case 'BRANCH_LOST':
            return branchCause === 'UNSPECIFIED' || (0, database_errors_js_1.isRetryable)(branchCause);
        case 'BRANCH_VOTED_NO':
            return (0, database_errors_js_1.isRetryable)(branchCause);
        case 'UNSPECIFIED':
        case 'CLIENT_ROLLBACK':
        case 'KEY_CONFLICT':
        case 'SELF_DEADLOCK':
            return false;
    }
}
const readAbort = (abort) => ({
    reason: abort?.cause ?? 'UNSPECIFIED',
    resource: abort?.resource ?? '',
    branchCause: abort?.branchCause ?? 'UNSPECIFIED',
    databaseCode: abort?.databaseCode ?? '',
    message: abort?.message ?? '',
});
const readPending = ({ resource, gid, reason }) => ({ resource, gid, reason });
/** Reads the reply to Commit, Batch, Rollback or a call of a join. */
function readReply(reply) {
    const outcome = (0, exports.wordOf)(reply.outcome);
    const commit = 'applied' in reply ? reply : undefined;
    return {
        outcome,
        applied: commit?.applied ?? false,
        pending: (commit?.pending ?? []).map(readPending),
        heuristic: commit?.heuristic ?? false,
        abort: outcome === 'ABORTED' ? readAbort(reply.abort) : undefined,
    };
}
/** Reads the transaction in a reply to Get. */
function readTransaction(transaction) {
    const outcome = (0, exports.wordOf)(transaction.outcome);
    const committing = outcome === 'COMMITTED' ?
        transaction.branches.filter(({ state }) => state === 'COMMITTING') : [];
    return {
        outcome,
        applied: outcome === 'COMMITTED' && transaction.state === 'ENDED',
        pending: committing.map(({ resource, gid, detail }) => ({ resource, gid, reason: detail })),
        heuristic: transaction.state === 'HEURISTIC',
        abort: outcome === 'ABORTED' ? readAbort(transaction.abort) : undefined,
        why: outcome === 'UNKNOWN' ? 'it is not decided yet' : undefined,
    };
}

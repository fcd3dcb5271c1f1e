"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.readFailure = readFailure;
exports.readRefusal = readRefusal;
// Maps a failed call or statement to its effect on the transaction: the caller may continue, or can only roll back.
const grpc_js_1 = require("@grpc/grpc-js");
const database_errors_js_1 = require("../generated/database-errors.js");
const errors_js_1 = require("../values/errors.js");
const failure_js_1 = require("./failure.js");
/** Classifies a call that has finally failed. `unclear`: an attempt may have taken effect, so no failure is
 * harmless. */
function readFailure(failure, unclear, retriedMs, place) {
    const harmless = (code) => {
        const retryable = code === 'UNAVAILABLE' || (code === 'LIMIT' && failure.code === grpc_js_1.status.RESOURCE_EXHAUSTED);
        return { error: new errors_js_1.AssentError(code, failure.message, { ...place, retryable }) };
    };
    const doomed = (dooms, code, why = '') => ({ dooms, error: new errors_js_1.AssentError(code, failure.message + why, { ...place, retryable: true }) });
    if ((0, failure_js_1.isDenied)(failure))
        return { dooms: 'BRANCH_VOTED_NO', error: (0, failure_js_1.deniedWork)(failure, place) };
    if (unclear || !failure.clear) {
        return doomed('AGENT_UNREACHABLE', 'UNAVAILABLE', ` (no definite reply within ${retriedMs} ms; the request may or may not have been executed)`);
    }
    switch (failure.code) {
        // With these codes, the API guarantees that the request had no effect.
        case grpc_js_1.status.INVALID_ARGUMENT:
            return harmless(failure.reason === 'LIMIT' ? 'LIMIT' : 'INVALID_ARGUMENT');
        case grpc_js_1.status.RESOURCE_EXHAUSTED:
            return harmless('LIMIT');
        case grpc_js_1.status.UNAVAILABLE:
            return harmless('UNAVAILABLE');
        case grpc_js_1.status.NOT_FOUND:
            if (failure.reason === 'UNKNOWN_RESOURCE')
                return harmless('UNKNOWN_RESOURCE');
            return doomed('BRANCH_LOST', 'NOT_ACTIVE');
        case grpc_js_1.status.FAILED_PRECONDITION:
            // Without a reason, the resource cannot provide the protocol or the isolation.
            if (failure.reason !== 'UNSPECIFIED')
                return doomed('BRANCH_LOST', 'NOT_ACTIVE');
            return { ...harmless('NOT_ACTIVE'), dooms: 'BRANCH_LOST' };
        case grpc_js_1.status.ABORTED:
            return doomed('BRANCH_VOTED_NO', 'UNAVAILABLE');
        default:
            return doomed('BRANCH_LOST', 'NOT_ACTIVE');
    }
}
// Removes the agent's prefix and suffix, which the error repeats: "statement of GID on bank_pg: ERROR: ... (23505)".
const plain = (message, code) => {
    const inner = message.replace(/^statement (?:of assent:\S+?(?: on \w+)?|failed): (?:ERROR: +)?/, '');
    return code && inner.endsWith(` (${code})`) ? inner.slice(0, -code.length - 3) : inner;
};
/** Classifies a statement that a database rejected, or a branch that votes no. */
function readRefusal(refusal, place) {
    const { cause, databaseCode, message } = refusal;
    const statement = 'branchDoomed' in refusal;
    const dooms = !statement || refusal.branchDoomed;
    const said = [cause, databaseCode].filter(Boolean).join(' ');
    const error = new errors_js_1.StatementError(`${place.resource}${statement ? '' : ' failed to prepare'}: ${said}: ${plain(message, databaseCode)}`, { ...place, branchCause: cause, databaseCode, retryable: (0, database_errors_js_1.isRetryable)(cause) });
    return dooms ? { error, dooms: 'BRANCH_VOTED_NO' } : { error };
}

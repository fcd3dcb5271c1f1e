"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.driverFailure = exports.isDriverTimeout = exports.driverErrorPasses = exports.isNotPrimary = exports.isCopiedRefusal = exports.isSameError = void 0;
exports.codeOf = codeOf;
exports.causesOf = causesOf;
const errors_js_1 = require("../values/errors.js");
/** The database's code, as the protocol has it: SQLSTATE, or errno/SQLSTATE. Empty: no database has said it. */
function codeOf(error) {
    const { code, errno, sqlState } = (error ?? {});
    if (typeof sqlState === 'string')
        return `${String(errno)}/${sqlState}`;
    return typeof code === 'string' && /^[0-9A-Z]{5}$/.test(code) ? code : '';
}
const LOST = new Set(['ECONNRESET', 'ECONNREFUSED', 'EPIPE', 'ETIMEDOUT', 'PROTOCOL_CONNECTION_LOST', 'EHOSTUNREACH',
    'ENETUNREACH', 'ENOTFOUND', 'EAI_AGAIN']);
// Deadlock and serialization failure, lost connections, servers that stop or start; lock time-outs.
const PASSING = /^(?:\d+\/)?(?:40|08|57P)|^(?:25P03|55P03)$|^(?:1020|1205|1412|1927|3032|3572|4031)\//;
// Matches code and message. Error 1290 names the option that prevents the statement; the text is that of checkPrimary.
const NOT_PRIMARY = /^1836\/|^1290\/.*read-only|assent: the server is not the primary/;
// Of connections that a driver has found broken, it has no code.
const BROKEN = /^Connection terminated|is not queryable$|connection is in closed state$/;
/** The error and those that it wraps: Drizzle uses `cause`, TypeORM `driverError`, and Sequelize `original`. */
function causesOf(error) {
    const chain = [];
    for (let next = error; next && !chain.includes(next);) {
        chain.push(next);
        const { cause, driverError, original } = next;
        next = driverError ?? original ?? cause;
    }
    return chain;
}
// The promise API of older releases of mysql2 rejects with a copy of each error, including those of this package.
// The copy loses the class and the cause, and always has the property sqlMessage.
const mayBeCopy = (error) => error instanceof Error && 'sqlMessage' in error;
/** `error` is `original`, or mysql2's copy of it. */
const isSameError = (error, original) => error === original ||
    (mayBeCopy(error) && original instanceof Error && error.message === original.message &&
        error.code === original.code);
exports.isSameError = isSameError;
/** mysql2's copy of the error for a statement that followed a failure of its transaction. */
const isCopiedRefusal = (error) => mayBeCopy(error) && error.code === 'NOT_ACTIVE';
exports.isCopiedRefusal = isCopiedRefusal;
/** The server is a standby or read-only. */
const isNotPrimary = (error) => causesOf(error).some((cause) => cause instanceof Error && NOT_PRIMARY.test(codeOf(cause) + cause.message));
exports.isNotPrimary = isNotPrimary;
/** The constraint violation of a serializable branch whose database has no commit order guard. */
const isGuardMissing = (error) => error instanceof Error && error.message.includes('assent_guard_missing');
/** The same work, begun anew, may well succeed. */
const driverErrorPasses = (error) => isGuardMissing(error) ||
    PASSING.test(codeOf(error)) || LOST.has(String(error?.code)) ||
    (error instanceof Error && (BROKEN.test(error.message) || NOT_PRIMARY.test(codeOf(error) + error.message)));
exports.driverErrorPasses = driverErrorPasses;
/** The driver has stopped waiting, but the statement may still be running. */
const isDriverTimeout = (error) => /^Query (read|inactivity) timeout$/.test((0, errors_js_1.messageOf)(error));
exports.isDriverTimeout = isDriverTimeout;
function branchCauseOf(error) {
    const code = codeOf(error);
    if (!(0, exports.driverErrorPasses)(error))
        return 'STATEMENT_FAILED';
    if ((0, exports.isNotPrimary)(error))
        return 'NOT_PRIMARY';
    if (isGuardMissing(error))
        return 'SERIALIZATION';
    if (/^40P01|^1213\//.test(code))
        return 'DEADLOCK';
    if (/^55P03|^(1205|3572)\//.test(code))
        return 'LOCK_TIMEOUT';
    return /^(\d+\/)?40...$|^(1020|1412)\//.test(code) ? 'SERIALIZATION' : 'CONNECTION_LOST';
}
const driverFailure = (what, cause, place) => new errors_js_1.AssentError('STATEMENT_FAILED', `${place.resource}: ${what} failed on your connection: ${(0, errors_js_1.messageOf)(cause)}`, {
    ...place, branchCause: branchCauseOf(cause), databaseCode: codeOf(cause), retryable: (0, exports.driverErrorPasses)(cause),
    cause
});
exports.driverFailure = driverFailure;

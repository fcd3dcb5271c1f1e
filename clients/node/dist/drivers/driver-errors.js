"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.isDriverTimeout = exports.isTransientConnectError = exports.isTransientError = exports.hasTransientCause = exports.isNotPrimary = exports.mayEndTransaction = exports.isSessionBusy = exports.isCopiedRefusal = exports.isSameError = void 0;
exports.codeOf = codeOf;
exports.causesOf = causesOf;
exports.hasCondition = hasCondition;
exports.driverFailure = driverFailure;
// Reads the errors of drivers, and looks them up in the shared table.
const database_errors_js_1 = require("../generated/database-errors.js");
const errors_js_1 = require("../values/errors.js");
/** The database's error code in the protocol's format: SQLSTATE, or errno/SQLSTATE. Empty if the error does not come
 * from a database. */
function codeOf(error) {
    const { code, errno, sqlState } = (error ?? {});
    if (error instanceof errors_js_1.AssentError)
        return '';
    if (typeof sqlState === 'string')
        return typeof errno === 'number' ? `${errno}/${sqlState}` : sqlState;
    return typeof code === 'string' && /^[0-9A-Z]{5}$/.test(code) && !LOST.has(code) ? code : '';
}
const LOST = new Set(['ECONNRESET', 'ECONNREFUSED', 'EPIPE', 'ETIMEDOUT', 'PROTOCOL_CONNECTION_LOST', 'EHOSTUNREACH',
    'ENETUNREACH', 'ENOTFOUND', 'EAI_AGAIN']);
// A driver's errors for a broken connection have no code, so they are recognized by their message.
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
const mayBeCopy = (error) => (0, errors_js_1.isError)(error) && 'sqlMessage' in error;
/** `error` is `original`, or mysql2's copy of it. */
const isSameError = (error, original) => error === original ||
    (mayBeCopy(error) && (0, errors_js_1.isError)(original) && error.message === original.message &&
        error.code === original.code);
exports.isSameError = isSameError;
/** mysql2's copy of the error for a statement that followed a failure of its transaction. */
const isCopiedRefusal = (error) => mayBeCopy(error) && error.code === 'NOT_ACTIVE';
exports.isCopiedRefusal = isCopiedRefusal;
const isLost = (error) => LOST.has(String(error?.code)) ||
    ((0, errors_js_1.isError)(error) && !codeOf(error) && BROKEN.test(error.message));
/** Whether the error is known to come from a database or its driver, and not from the application. */
const isFromDriver = (error) => codeOf(error) !== '' || isLost(error);
/** An OwnConnection may wrap the errors of its driver. */
function unwrapError(error) {
    const causes = causesOf(error);
    return causes.find(isFromDriver) ?? causes.at(-1);
}
function branchCauseOf(phase, error) {
    const inner = unwrapError(error);
    return isLost(inner) ? 'CONNECTION_LOST' : (0, database_errors_js_1.causeOf)(phase, codeOf(inner), (0, errors_js_1.messageOf)(inner));
}
function hasCondition(condition, phase, error) {
    const inner = unwrapError(error);
    return (0, database_errors_js_1.has)(condition, phase, codeOf(inner), (0, errors_js_1.messageOf)(inner));
}
/** The session is in another transaction, or in a failed one. Phase FINISH has the codes for both. */
const isSessionBusy = (error) => hasCondition('IN_TRANSACTION', 'FINISH', error);
exports.isSessionBusy = isSessionBusy;
/** MariaDB and MySQL may have rolled back more than the statement. */
const mayEndTransaction = (error) => hasCondition('BRANCH_ROLLED_BACK', 'STATEMENT', error) || hasCondition('LOCK_WAIT_EXPIRED', 'STATEMENT', error);
exports.mayEndTransaction = mayEndTransaction;
/** The server is a standby or read-only. */
const isNotPrimary = (error) => branchCauseOf('STATEMENT', error) === 'NOT_PRIMARY';
exports.isNotPrimary = isNotPrimary;
/** For the error of a statement that this package has sent. */
const hasTransientCause = (phase, error) => (0, database_errors_js_1.isRetryable)(branchCauseOf(phase, error));
exports.hasTransientCause = hasTransientCause;
/** For an error of any origin: whether a new transaction may succeed. */
const isTransientError = (phase, error) => isFromDriver(error) && (0, exports.hasTransientCause)(phase, error);
exports.isTransientError = isTransientError;
const isTransientConnectError = (error) => (0, exports.isTransientError)('CONNECT', error);
exports.isTransientConnectError = isTransientConnectError;
/** The driver has stopped waiting, but the statement may still be running. */
const isDriverTimeout = (error) => /^Query (read|inactivity) timeout$/.test((0, errors_js_1.messageOf)(error));
exports.isDriverTimeout = isDriverTimeout;
function driverFailure(what, cause, place, phase = 'STATEMENT') {
    const branchCause = branchCauseOf(phase, cause);
    const message = `${place.resource}: ${what} failed on your connection: ${(0, errors_js_1.messageOf)(cause)}`;
    return new errors_js_1.AssentError('STATEMENT_FAILED', message, { ...place, branchCause, databaseCode: codeOf(unwrapError(cause)), retryable: (0, database_errors_js_1.isRetryable)(branchCause), cause });
}

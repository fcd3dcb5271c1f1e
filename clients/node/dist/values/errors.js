"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.messageOf = exports.isError = exports.invalid = exports.isAccessDenied = exports.heuristicOutcome = exports.AtomicityViolatedError = exports.UnknownOutcomeError = exports.AbortedError = exports.StatementError = exports.AssentError = void 0;
/** The base of all errors of this package. */
class AssentError extends Error {
    name = 'AssentError';
    code;
    /** The error is transient: a retry in a new transaction may succeed. */
    retryable;
    constructor(code, message, details = {}) {
        super(message, details.cause === undefined ? undefined : { cause: details.cause });
        this.code = code;
        this.retryable = details.retryable ?? false;
        const { gtrid, resource, branchCause, databaseCode = '' } = details;
        const [errno, state] = databaseCode.includes('/') ? databaseCode.split('/') : [undefined, databaseCode];
        // Unknown fields are omitted, so that a printed error shows only the known ones.
        if (gtrid)
            this.gtrid = gtrid;
        if (resource)
            this.resource = resource;
        if (branchCause && branchCause !== 'UNSPECIFIED')
            this.branchCause = branchCause;
        // Agents set a code of their own if the error does not come from a database.
        if (state && /^[0-9A-Z]{5}$/.test(state))
            this.sqlState = state;
        if (errno !== undefined)
            this.errno = Number(errno);
    }
}
exports.AssentError = AssentError;
/** A database rejected a statement. Unless it ran with `keepOnError`, the transaction can only roll back. */
class StatementError extends AssentError {
    name = 'StatementError';
    constructor(message, details) { super('STATEMENT_FAILED', message, details); }
}
exports.StatementError = StatementError;
/** No database keeps any change of the transaction. This outcome is final. */
class AbortedError extends AssentError {
    name = 'AbortedError';
    reason;
    constructor(message, reason, details) {
        super('ABORTED', message, details);
        this.reason = reason;
    }
}
exports.AbortedError = AbortedError;
/** Commit was sent, but no outcome arrived. The transaction may have committed, so do not repeat the work. Call
 * `client.outcomeOf(error.gtrid)`, from any process. */
class UnknownOutcomeError extends AssentError {
    name = 'UnknownOutcomeError';
    constructor(message, gtrid, cause) {
        super('UNKNOWN_OUTCOME', message, { cause });
        this.gtrid = gtrid;
    }
}
exports.UnknownOutcomeError = UnknownOutcomeError;
/** The databases may disagree: a local COMMIT or ROLLBACK bypassed the guard, or a prepared branch was ended outside
 * Assent. Check `resource`; do not retry. */
class AtomicityViolatedError extends AssentError {
    name = 'AtomicityViolatedError';
    constructor(gtrid, resource, cause, message) {
        super('ATOMICITY_VIOLATED', message ?? `transaction ${gtrid} was not committed, but data may have been kept in ` +
            `${resource}: a local COMMIT or ROLLBACK ended its branch. Check that database before you retry`, { gtrid, resource, cause });
    }
}
exports.AtomicityViolatedError = AtomicityViolatedError;
const heuristicOutcome = (gtrid, resource = '') => new AtomicityViolatedError(gtrid, resource, undefined, `transaction ${gtrid} may be partly committed: a prepared ` +
    `branch${resource && ` in ${resource}`} was ended outside Assent. Do not retry; see \`assentctl show ${gtrid}\``);
exports.heuristicOutcome = heuristicOutcome;
const isAccessDenied = (error) => error instanceof AssentError && error.code === 'ACCESS_DENIED';
exports.isAccessDenied = isAccessDenied;
const invalid = (message) => new AssentError('INVALID_ARGUMENT', message);
exports.invalid = invalid;
/** Also true for the errors of another realm, such as those of Node.js inside Jest. */
const isError = (value) => value instanceof Error || Error.isError(value);
exports.isError = isError;
const messageOf = (error) => (0, exports.isError)(error) ? error.message : String(error);
exports.messageOf = messageOf;

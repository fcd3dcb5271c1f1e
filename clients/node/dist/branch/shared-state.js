"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.SharedState = void 0;
exports.toldAbort = toldAbort;
// The state of a transaction that its branches share: whether it accepts work, and why it cannot commit.
const node_events_1 = require("node:events");
const errors_js_1 = require("../values/errors.js");
const outcome_js_1 = require("../values/outcome.js");
const signal_js_1 = require("../values/signal.js");
const rollbacks_js_1 = require("./rollbacks.js");
const service_calls_js_1 = require("./service-calls.js");
// Explanations for aborts that the coordinator reports without a message.
const EXPLAINED = {
    PRESUMED: 'the coordinator that began it restarted or lost leadership before the decision',
    DEADLINE_PASSED: 'the work took longer than timeoutMs',
    CLIENT_ROLLBACK: 'rollback was called',
};
/** The error for an abort, with the coordinator's cause and message. */
function toldAbort(gtrid, told, cause) {
    const where = told.resource && ` by ${told.resource}`;
    const reason = told.branchCause === 'UNSPECIFIED' ? told.reason : `${told.reason} ${told.branchCause}`;
    const message = `transaction ${gtrid} was aborted${where}: ` +
        [reason, told.databaseCode, told.message || EXPLAINED[told.reason]].filter(Boolean).join(': ');
    return new errors_js_1.AbortedError(message, told.reason, { ...told, gtrid, retryable: (0, outcome_js_1.isTransientAbort)(told), cause });
}
class SharedState {
    gtrid;
    deadline;
    origin;
    /** Commit or Rollback was called. */
    ended = false;
    isSnapshot = false;
    /** The application has read the context, with which it can call other services at any later time. */
    contextWasRead = false;
    rollbacks = new rollbacks_js_1.Rollbacks();
    calls = new service_calls_js_1.ServiceCalls(this.rollbacks, () => {
        if (this.ended)
            return;
        this.doom('CLIENT_ROLLBACK', new errors_js_1.AssentError('ABORTED', 'a rollback to a savepoint cannot undo a call to another ' +
            'service: make the call before the savepoint, or after its release', { gtrid: this.gtrid }));
    });
    /** The resource whose branch was ended by a local COMMIT or ROLLBACK. */
    escapedIn;
    /** The prepared branches that no longer existed when this client tried to commit them. */
    vanished = [];
    tickets = new Map();
    #doom;
    // Private, so that console.log does not show it.
    #token;
    #stop = new signal_js_1.Stop();
    #signal;
    #forward = () => { this.stop(this.#signal?.reason); };
    constructor(gtrid, token, deadline, origin, signal) {
        this.gtrid = gtrid;
        this.deadline = deadline;
        this.origin = origin;
        this.#token = token;
        this.#signal = signal;
        if (!signal)
            return;
        // Many transactions may share one signal, such as a shutdown signal.
        (0, node_events_1.setMaxListeners)(0, signal);
        if (signal.aborted)
            this.#forward();
        else
            signal.addEventListener('abort', this.#forward, { once: true });
    }
    /** The secret that permits a join; empty without an access policy. */
    get token() { return this.#token; }
    identify(gtrid, token) {
        this.gtrid = gtrid;
        this.#token = token;
    }
    /** Cancels running calls. It is aborted by the caller's signal, or when the transaction is abandoned. */
    get signal() { return this.#stop; }
    stop(reason) { this.#stop.abort(reason); }
    forgetSignal() { this.#signal?.removeEventListener('abort', this.#forward); }
    /** Marks the transaction as rollback-only. Only the first failure is recorded. */
    doom(as, error) { this.#doom ??= { as, error }; }
    expire(hint = '') {
        this.doom('DEADLINE_PASSED', new errors_js_1.AssentError('NOT_ACTIVE', `the work took longer than timeoutMs${hint}`, { gtrid: this.gtrid, retryable: true }));
    }
    /** Prevents the commit if the application has ignored a failed call. */
    checkAccount() {
        const call = this.calls.account.ignored;
        if (!call)
            return;
        const how = call.status === undefined ? 'got no reply' : `has failed with status ${call.status}`;
        this.doom('CLIENT_ROLLBACK', new errors_js_1.AssentError('ABORTED', `a call to ${call.host} ${how}: throw, retry it with an ` +
            'idempotency key, or pass its response or error to acknowledge()', { gtrid: this.gtrid }));
    }
    get doomed() { return this.#doom; }
    /** Throws unless the transaction accepts work. */
    checkTakesWork() {
        const { gtrid } = this;
        if (this.origin === 'committed-before') {
            throw new errors_js_1.AssentError('NOT_ACTIVE', `transaction ${gtrid} has already committed with this client ` +
                'key: there is nothing to do', { gtrid });
        }
        if (this.ended) {
            throw new errors_js_1.AssentError('NOT_ACTIVE', `transaction ${gtrid} accepts no more work: commit or rollback ` +
                'was called; begin another', { gtrid });
        }
        if (this.#doom) {
            throw new errors_js_1.AssentError('NOT_ACTIVE', `transaction ${gtrid} can only roll back now: ` +
                (0, errors_js_1.messageOf)(this.#doom.error), { gtrid, cause: this.#doom.error });
        }
    }
    /** The error for ABORTED. `told` is the abort that a coordinator reported. If it is unset, no coordinator has
     * confirmed the abort, but Commit was not sent and never will be. The local cause takes precedence if it is more
     * specific: the coordinator does not know why Rollback was called, and sees only the consequence of a failed
     * statement. */
    abortedError(told) {
        const doom = this.#doom;
        const ours = !told || doom && (told.reason === 'CLIENT_ROLLBACK' || told.reason === 'UNSPECIFIED' ||
            (0, errors_js_1.isAccessDenied)(doom.error) || (doom.as === 'DEADLINE_PASSED' && told.reason === doom.as) ||
            (doom.as === 'BRANCH_VOTED_NO' && ['PRESUMED', 'BRANCH_LOST', 'BRANCH_VOTED_NO'].includes(told.reason)));
        if (!ours)
            return toldAbort(this.gtrid, told, doom?.error);
        const error = doom?.error instanceof errors_js_1.AssentError ? doom.error : undefined;
        return new errors_js_1.AbortedError(`transaction ${this.gtrid} ${told ? 'was' : 'will be'} rolled back: ` +
            (doom ? (0, errors_js_1.messageOf)(doom.error) : 'rollback was called'), doom?.as ?? 'CLIENT_ROLLBACK', {
            gtrid: this.gtrid,
            resource: error?.resource,
            branchCause: error?.branchCause,
            databaseCode: error?.errno === undefined ? error?.sqlState : `${error.errno}/${error.sqlState ?? ''}`,
            retryable: error?.retryable ?? false,
            cause: doom?.error,
        });
    }
}
exports.SharedState = SharedState;

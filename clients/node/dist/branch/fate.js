"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.messageOf = exports.Fate = void 0;
exports.toldAbort = toldAbort;
// What holds for one transaction in this process: whether it takes work, and whether Commit may be sent
// at all.
const node_events_1 = require("node:events");
const errors_js_1 = require("../values/errors.js");
const outcome_js_1 = require("../values/outcome.js");
// Where the coordinators have no words of their own for it.
const EXPLAINED = {
    PRESUMED: 'the coordinator that began it restarted or lost leadership before the decision',
    DEADLINE_PASSED: 'the work took longer than timeoutMs',
    CLIENT_ROLLBACK: 'rollback was called',
};
/** The error for an abort, in the coordinator's words. */
function toldAbort(gtrid, told, cause) {
    const where = told.resource && ` by ${told.resource}`;
    const reason = told.branchCause === 'UNSPECIFIED' ? told.reason : `${told.reason} ${told.branchCause}`;
    const message = `transaction ${gtrid} was aborted${where}: ` +
        [reason, told.databaseCode, told.message || EXPLAINED[told.reason]].filter(Boolean).join(': ');
    return new errors_js_1.AbortedError(message, told.reason, { ...told, gtrid, retryable: (0, outcome_js_1.abortPasses)(told), cause });
}
class Fate {
    gtrid;
    deadline;
    origin;
    /** Commit or Rollback was called. */
    ended = false;
    /** Once a Rollback was sent, a later Commit must not be: work may be missing. */
    rollsBack = false;
    /** Commit was sent: from then on the outcome is the coordinators' to tell. */
    commitSent = false;
    /** The COMMIT of a one-phase commit may have reached the database. Only evidence can then show an abort. */
    localCommitSent = false;
    /** Its gtrid is in use, or known to the application, and must not change any more. */
    pinned = false;
    /** It has an agent's branch or a named lock, or another service may have joined it. */
    hasOtherWork = false;
    /** The coordinator's deadline is later than `deadline`, so this client enforces that one. */
    enforcesDeadline = false;
    /** The resource whose branch was ended by a local COMMIT or ROLLBACK. */
    escapedIn;
    /** Once it is known. */
    final;
    tickets = new Map();
    #doom;
    // These two are private, so that console.log does not show the token.
    #token;
    #obtained;
    #stop = new AbortController();
    #signal;
    #forward = () => { this.stop(this.#signal?.reason); };
    constructor(gtrid, token, deadline, origin, signal) {
        this.gtrid = gtrid;
        this.deadline = deadline;
        this.origin = origin;
        this.#token = token;
        this.#signal = signal;
        (0, node_events_1.setMaxListeners)(0, this.#stop.signal);
        if (!signal)
            return;
        // Many transactions may share it, as one that is given when the process ends.
        (0, node_events_1.setMaxListeners)(0, signal);
        if (signal.aborted)
            this.#forward();
        else
            signal.addEventListener('abort', this.#forward, { once: true });
    }
    /** Makes it stand for a transaction that this client has begun. */
    adopt(obtained) {
        const { reply: { gtrid, token, branches }, chain } = obtained.begun;
        this.enforcesDeadline = chain > 0 || this.#obtained !== undefined;
        this.#obtained = obtained;
        this.gtrid = gtrid;
        this.#token = token;
        this.pinned = branches.length > 0;
    }
    /** Unset in a join. */
    get obtained() { return this.#obtained; }
    /** This client has begun it, and it has a one-phase gtrid. */
    get onePhase() { return this.#obtained?.begun.reply.onePhase === true; }
    noteOtherWork() { this.pinned = this.hasOtherWork = true; }
    mayCommit() { return !this.rollsBack && !this.#doom && !this.signal.aborted; }
    /** The secret that permits a join; empty without an access policy. */
    get token() { return this.#token; }
    /** Ends what is under way: given by the caller's signal, or when the transaction is given up. */
    get signal() { return this.#stop.signal; }
    stop(reason) { this.#stop.abort(reason); }
    forgetSignal() { this.#signal?.removeEventListener('abort', this.#forward); }
    /** The first failure that dooms it is kept. */
    doom(as, error) { this.#doom ??= { as, error }; }
    expire(hint = '') {
        this.doom('DEADLINE_PASSED', new errors_js_1.AssentError('NOT_ACTIVE', `the work took longer than timeoutMs${hint}`, { gtrid: this.gtrid, retryable: true }));
    }
    get doomed() { return this.#doom; }
    /** Throws, unless the transaction takes work. */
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
                (0, exports.messageOf)(this.#doom.error), { gtrid, cause: this.#doom.error });
        }
    }
    /** The error for ABORTED. `told`: by a coordinator; without, none has heard of it yet, but Commit was not sent and
     * will not be. The coordinator knows at most that Rollback was called; what made this
     * package call it is known here. A refused statement explains more than what came of it there. */
    abortedError(told) {
        const doom = this.#doom;
        const ours = !told || doom && (told.reason === 'CLIENT_ROLLBACK' || told.reason === 'UNSPECIFIED' ||
            (0, errors_js_1.isAccessDenied)(doom.error) || (doom.as === 'DEADLINE_PASSED' && told.reason === doom.as) ||
            (doom.as === 'BRANCH_VOTED_NO' && ['PRESUMED', 'BRANCH_LOST', 'BRANCH_VOTED_NO'].includes(told.reason)));
        if (!ours)
            return toldAbort(this.gtrid, told, doom?.error);
        const error = doom?.error instanceof errors_js_1.AssentError ? doom.error : undefined;
        return new errors_js_1.AbortedError(`transaction ${this.gtrid} ${told ? 'was' : 'will be'} rolled back: ` +
            (doom ? (0, exports.messageOf)(doom.error) : 'rollback was called'), doom?.as ?? 'CLIENT_ROLLBACK', {
            gtrid: this.gtrid,
            resource: error?.resource,
            branchCause: error?.branchCause,
            databaseCode: error?.errno === undefined ? error?.sqlState : `${error.errno}/${error.sqlState ?? ''}`,
            retryable: error?.retryable ?? false,
            cause: doom?.error,
        });
    }
}
exports.Fate = Fate;
const messageOf = (error) => error instanceof Error ? error.message : String(error);
exports.messageOf = messageOf;

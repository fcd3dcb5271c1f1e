"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.Ending = void 0;
exports.checkAcknowledge = checkAcknowledge;
const driver_errors_js_1 = require("../drivers/driver-errors.js");
const failure_js_1 = require("../transport/failure.js");
const errors_js_1 = require("../values/errors.js");
const outcome_js_1 = require("../values/outcome.js");
const patch_js_1 = require("../values/patch.js");
const time_js_1 = require("../values/time.js");
const warnings_js_1 = require("../values/warnings.js");
const ending_calls_js_1 = require("./ending-calls.js");
const held_join_js_1 = require("./held-join.js");
const local_ending_js_1 = require("./local-ending.js");
const one_phase_js_1 = require("./one-phase.js");
const verdict_js_1 = require("./verdict.js");
function checkAcknowledge({ acknowledge }) {
    if (acknowledge && !['applied', 'decided'].includes(acknowledge)) {
        throw (0, errors_js_1.invalid)(`acknowledge is ${JSON.stringify(acknowledge)}: pass 'applied' or 'decided'`);
    }
}
const ROLLBACK_FOR_MS = 5000;
class Ending {
    state;
    links;
    own;
    join;
    /** Set by `leave`. It then has the branches that outlast the join, and the caller must call its `follow`. */
    held;
    #committing;
    #calls;
    #onePhase;
    #local;
    /** `join` is set if the coordinator tracks this join. */
    constructor(state, links, own, join) {
        this.state = state;
        this.links = links;
        this.own = own;
        this.join = join;
        this.#calls = new ending_calls_js_1.EndingCalls(state, links, own);
        this.#onePhase = new one_phase_js_1.OnePhaseCommit(state, links, own, this.#calls);
        this.#local = new local_ending_js_1.LocalEnding(state, own);
    }
    /** Concurrent calls share the result of the commit in progress. */
    async commit(options) {
        const { state, links } = this;
        const committing = this.#committing ??=
            links.activity.track(() => this.#commit(options)).finally(() => { this.#committing = undefined; });
        // The signal ends only the wait. The commit continues, because its branches hold locks.
        if (!state.signal.aborted && !await (0, time_js_1.finishesWithin)(committing, Infinity, state.signal) && state.commitSent) {
            throw this.#unknown('the caller stopped waiting');
        }
        return this.#tell(await committing);
    }
    /** Rolls back without checking that this process owns the transaction. */
    async rollback() {
        this.state.ended = true;
        this.state.rollsBack = true;
        if (this.state.localCommitSent)
            await this.#committing;
        const outcome = this.state.final ?? await this.links.activity.track(() => this.rollBack(ROLLBACK_FOR_MS));
        this.#keep(outcome);
        return outcome;
    }
    async rollbackByCaller() {
        const { state } = this;
        this.#checkOwner();
        state.stop(new errors_js_1.AssentError('NOT_ACTIVE', 'rollback was called', { gtrid: state.gtrid }));
        const { outcome, why } = state.final ?? await this.rollback();
        if (this.violation)
            throw this.violation;
        if (outcome === 'ABORTED' || !state.commitSent && outcome !== 'COMMITTED')
            return;
        if (outcome !== 'COMMITTED')
            throw this.#unknown(why);
        throw new errors_js_1.AssentError('NOT_ACTIVE', `transaction ${state.gtrid} can't be rolled back: it has already committed`, { gtrid: state.gtrid });
    }
    async giveUp(thrown) {
        const { state } = this;
        const first = state.doomed?.error;
        const error = (0, driver_errors_js_1.isSameError)(thrown, first) ? first : thrown;
        // The function has already called commit or rollback, and that result is final.
        if (state.ended)
            return this.violation ?? error;
        const failure = this.#failureBehind(error);
        if (failure)
            state.doom('BRANCH_VOTED_NO', failure);
        const refused = state.doomed !== undefined && (0, driver_errors_js_1.isCopiedRefusal)(error);
        state.doom('CLIENT_ROLLBACK', error);
        state.ended = true;
        state.stop(error);
        const { abort } = await this.rollback();
        // The driver reports only a cancelled statement; the coordinator knows why it was cancelled.
        const cancelled = abort?.reason === 'SELF_DEADLOCK' ||
            (failure !== undefined && !failure.retryable && abort?.branchCause === 'DEADLOCK');
        const ours = error instanceof errors_js_1.AssentError && error.gtrid === state.gtrid;
        return this.violation ?? (ours || refused || cancelled ? state.abortedError(abort) : error);
    }
    get guards() { return this.own.all.map(({ guard }) => guard); }
    /** The failed statement that explains why the function threw. */
    #failureBehind(thrown) {
        const { guards } = this;
        // In a join, the web framework may have replaced the error with a response.
        const joined = this.state.origin === 'joined';
        const wasThrown = (error) => (0, driver_errors_js_1.causesOf)(thrown).some((cause) => (0, driver_errors_js_1.isSameError)(cause, error));
        return guards.find(({ failure }) => failure)?.failure ?? guards.map((guard) => guard.lastFailure)
            .find((failure) => failure && (wasThrown(failure.cause) || (joined && failure.retryable))) ??
            guards.find(({ lost }) => lost)?.lost;
    }
    /** Whether an error of the application or its framework stems from a transient failure of this transaction. */
    causedByTransient(error, mayBeReplaced) {
        const { doomed, final } = this.state;
        if (error instanceof errors_js_1.AbortedError)
            return false;
        const abort = final?.abort;
        if (abort && abort.branchCause !== 'UNSPECIFIED' && (0, outcome_js_1.isTransientAbort)(abort))
            return true; // In a joined service.
        const first = doomed?.error;
        if (!(first instanceof errors_js_1.AssentError && this.state.abortedError(abort).retryable))
            return false;
        // After a lost connection, a framework may throw the error of its own cleanup instead.
        return mayBeReplaced || first.branchCause === 'CONNECTION_LOST' || (0, driver_errors_js_1.causesOf)(error).some((cause) => (0, driver_errors_js_1.isSameError)(cause, first) || (0, driver_errors_js_1.isSameError)(cause, first.cause) || (0, driver_errors_js_1.isCopiedRefusal)(cause));
    }
    /** The last step of a join. Afterwards the transaction's owner may commit the join's work. */
    async leave(result) {
        const { state, own, join } = this;
        await this.#prepare();
        if (state.doomed) {
            const { abort } = await this.rollback();
            throw this.violation ?? state.abortedError(abort);
        }
        if (!join)
            return;
        const held = this.held = new held_join_js_1.HeldJoin(state, this.links, join, own.take(({ finisher, stage }) => finisher === 'APP' && stage === 'prepared'));
        const aborted = await this.finishJoin(join, { ...result, ...held.admit() });
        if (!aborted)
            return;
        await Promise.all([own.finish('ABORTED'), held.finish('ABORTED')]);
        throw state.abortedError(aborted.abort);
    }
    /** Sends a successful FinishJoin. Returns the outcome if the transaction has aborted. */
    async finishJoin(join, request) {
        const { state } = this;
        const { reply, failure } = await join.finish(request);
        if (join.receipt)
            return undefined;
        // An unconfirmed FinishJoin may have arrived, so only a confirmed rollback proves that the work does not count.
        const told = reply ? (0, outcome_js_1.readReply)(reply) : await this.#calls.rollback(ROLLBACK_FOR_MS);
        const { outcome } = told;
        if (outcome === 'COMMITTED')
            return undefined;
        if (outcome !== 'ABORTED')
            throw this.#unknown(`the whole join may commit: ${failure?.message ?? outcome}`);
        if (failure && (0, failure_js_1.isDenied)(failure))
            state.doom('BRANCH_VOTED_NO', (0, failure_js_1.deniedWork)(failure, { gtrid: state.gtrid }));
        else if (failure)
            state.doom('CLIENT_ROLLBACK', new errors_js_1.AssentError('UNAVAILABLE', failure.message, { retryable: true }));
        return told;
    }
    async close() {
        const { state } = this;
        if (!state.ended && state.origin === 'begun') {
            state.stop(new errors_js_1.AssentError('NOT_ACTIVE', 'the transaction was closed', { gtrid: state.gtrid }));
            await this.rollback();
            if (this.violation)
                (0, warnings_js_1.warn)(this.violation.message);
        }
        if (this.#committing)
            void this.#committing.catch(patch_js_1.ignore).then(() => { this.own.leave(); });
        else
            this.own.leave();
        state.forgetSignal();
    }
    async #commit({ acknowledge = 'applied' }) {
        const { state, links } = this;
        if (state.final)
            return state.final;
        if (state.origin === 'committed-before')
            return { ...outcome_js_1.UNKNOWN, outcome: 'COMMITTED' };
        this.#checkOwner();
        const alone = state.local ? await this.#local.end() :
            state.onePhase && !state.commitSent ? await this.#onePhase.attempt() : undefined;
        const outcome = alone ??
            await (state.localCommitSent ? this.#onePhase.resolve(links.commitForMs) : this.#commitInTwoPhases(acknowledge));
        this.#keep(outcome);
        return outcome;
    }
    async #commitInTwoPhases(acknowledge) {
        const { state, links: { commitForMs } } = this;
        if (!state.commitSent) {
            if (state.mayCommit() && this.own.needPreparing)
                this.#calls.seal();
            await this.#prepare();
        }
        state.rollsBack ||= state.doomed !== undefined;
        return state.rollsBack ? this.rollBack(commitForMs) : this.#endOwn(acknowledge, new time_js_1.Deadline(commitForMs));
    }
    async #prepare() {
        const { state, own } = this;
        state.ended = true;
        const failure = state.mayCommit() ? await own.prepare(Boolean(state.obtained?.plan.options.clientKey)) : undefined;
        if (state.signal.aborted)
            state.doom('CLIENT_ROLLBACK', state.signal.reason);
        if (failure)
            state.doom('BRANCH_VOTED_NO', failure.error);
    }
    get violation() {
        const { gtrid, escapedIn, doomed, final, vanished } = this.state;
        if (final?.heuristic)
            return (0, errors_js_1.heuristicOutcome)(gtrid, vanished.length === 1 ? vanished[0]?.resource : undefined);
        return escapedIn === undefined ? undefined : new errors_js_1.AtomicityViolatedError(gtrid, escapedIn, doomed?.error);
    }
    /** Records a known outcome, and releases the connections. */
    #keep(outcome) {
        if (outcome.outcome === 'UNKNOWN')
            return;
        this.state.final = outcome;
        this.own.leave();
    }
    async rollBack(forMs) {
        if (this.state.local)
            return this.#local.end();
        if (this.state.localCommitSent)
            return this.#onePhase.resolve(forMs);
        await this.own.abandon();
        const outcome = await (this.join?.abort(this.violation ?? this.state.doomed?.error, forMs) ?? this.#calls.rollback(forMs));
        await this.own.finish(outcome.outcome);
        return this.#needsVerdict(outcome) ? this.#awaitVerdict() : outcome;
    }
    #needsVerdict({ outcome, applied, heuristic }) {
        return this.state.vanished.length > 0 && outcome === 'COMMITTED' && !applied && !heuristic;
    }
    #awaitVerdict() {
        this.own.leave(); // An agent cannot examine a branch that is tied to a live session.
        return (0, verdict_js_1.awaitVerdict)(this.state, this.links);
    }
    /** Commits, and finishes the branches on the application's connections. */
    async #endOwn(acknowledge, giveUp) {
        const first = await this.#send(acknowledge, giveUp);
        const { committed, failed } = await this.own.finish(first.outcome);
        this.links.reports.add(committed);
        if (this.#needsVerdict(first))
            return this.#awaitVerdict();
        if (first.outcome !== 'COMMITTED' || first.heuristic || committed.length === 0)
            return first;
        const withoutOurs = (outcome) => {
            const pending = outcome.pending.filter(({ gid }) => !committed.includes(gid));
            return { ...outcome, pending, applied: outcome.applied || (pending.length === 0 && !outcome.heuristic) };
        };
        const told = withoutOurs(first);
        // The coordinator did not wait for the other branches while ours were pending. If one of ours failed, it would not
        // wait in a second call either.
        if (told.applied || told.pending.length === 0 || failed || acknowledge === 'decided')
            return told;
        const again = await this.#send(acknowledge, giveUp, committed);
        return again.outcome === 'COMMITTED' ? withoutOurs(again) : told;
    }
    async #send(acknowledge, giveUp, committed) {
        const { state, own } = this;
        state.commitSent = true;
        const { outcome } = await this.#calls.commit({
            acknowledgement: acknowledge === 'decided' ? 'DECIDED' : 'APPLIED',
            tickets: [...state.tickets.values(), ...own.tickets], giveUp, committed,
        });
        return outcome;
    }
    #tell(outcome) {
        const { state } = this;
        if (this.violation)
            throw this.violation;
        if (outcome.outcome === 'COMMITTED')
            return outcome;
        if (outcome.outcome === 'ABORTED' || !state.commitSent) {
            // If the caller's signal aborted before Commit was sent, throw its reason, as fetch does.
            if (state.signal.aborted && state.doomed?.error === state.signal.reason)
                throw state.signal.reason;
            throw state.abortedError(outcome.abort);
        }
        throw this.#unknown(outcome.outcome === 'EXPIRED' ?
            'it has expired; inspect the databases' : outcome.why);
    }
    #unknown(why = '') {
        const { gtrid, signal } = this.state;
        const advice = this.#onePhase.unprovable || this.state.local ? 'check the data' :
            'call client.outcomeOf(error.gtrid, {waitMs: 60000})';
        return new errors_js_1.UnknownOutcomeError(`the outcome of transaction ${gtrid} is not known${why && `: ${why}`}. ` +
            `Do not repeat the work; ${advice}`, gtrid, signal.aborted ? signal.reason : undefined);
    }
    #checkOwner() {
        const { gtrid, origin } = this.state;
        if (origin !== 'joined')
            return;
        throw new errors_js_1.AssentError('NOT_ACTIVE', `transaction ${gtrid} was joined: only the client that began it can end it; ` +
            'throw, or call rollbackOnly, to prevent the commit', { gtrid });
    }
}
exports.Ending = Ending;

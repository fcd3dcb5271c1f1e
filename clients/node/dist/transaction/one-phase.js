"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.OnePhaseCommit = void 0;
const driver_errors_js_1 = require("../drivers/driver-errors.js");
const failure_js_1 = require("../transport/failure.js");
const errors_js_1 = require("../values/errors.js");
const outcome_js_1 = require("../values/outcome.js");
const time_js_1 = require("../values/time.js");
class OnePhaseCommit {
    state;
    links;
    own;
    calls;
    /** The database can no longer determine whether the local COMMIT took effect. */
    unprovable = false;
    #tickets = [];
    constructor(state, links, own, calls) {
        this.state = state;
        this.links = links;
        this.own = own;
        this.calls = calls;
    }
    /** Undefined: nothing was committed. Continue with two phases, or roll back if the transaction is doomed. */
    async attempt() {
        const { state, links, own } = this;
        const writer = own.onlyUsed;
        if (!writer || state.hasOtherWork || !state.obtained?.plan.allowsOnePhase(writer.held))
            return undefined;
        const ticket = state.mayCommit() ? await writer.checkAlone() : undefined;
        if (!ticket || !state.mayCommit())
            return undefined;
        this.#tickets = [ticket, ...own.tickets];
        const { outcome, onePhase, failure } = await this.calls.commit({ localCommit: 'WANTED', tickets: this.#tickets, giveUp: new time_js_1.Deadline(links.commitForMs), signal: state.signal });
        if (outcome.outcome === 'ABORTED') {
            await own.abandon();
            return outcome;
        }
        // A rollback that has started meanwhile sends NEVER, so nothing may be awaited between here and the COMMIT.
        if (!state.mayCommit() || onePhase === 'DECLINED')
            return undefined;
        if (onePhase === 'GRANTED')
            return this.#commit(writer);
        if (failure && (0, failure_js_1.isDenied)(failure))
            state.doom('BRANCH_VOTED_NO', (0, failure_js_1.deniedWork)(failure, { gtrid: state.gtrid }));
        state.doom('CLIENT_ROLLBACK', new errors_js_1.AssentError('UNAVAILABLE', `the coordinator did not permit the commit: ${outcome.why ?? outcome.outcome}`, { gtrid: state.gtrid, retryable: true }));
        return undefined;
    }
    /** Asks for the result of a local COMMIT that may have been sent. */
    async resolve(forMs) {
        const { outcome, onePhase } = await this.calls.commit({ localCommit: 'SENT', tickets: this.#tickets, giveUp: new time_js_1.Deadline(forMs) });
        this.unprovable = outcome.outcome === 'UNKNOWN' && onePhase === 'UNPROVABLE';
        return this.unprovable ? (0, outcome_js_1.unknownBecause)('the database cannot prove whether its COMMIT took effect') : outcome;
    }
    async #commit(writer) {
        const { state, links } = this;
        state.commitSent = state.localCommitSent = true;
        const error = await writer.commitAlone();
        if (!error) {
            links.reports.add([writer.branch.gid]);
            return { ...outcome_js_1.UNKNOWN, outcome: 'COMMITTED', applied: true };
        }
        state.doom('BRANCH_VOTED_NO', error); // Explains an abort, if that is the outcome.
        if (!(0, driver_errors_js_1.hasCondition)('COMMIT_REJECTED', 'COMMIT', error.cause))
            return this.resolve(links.commitForMs);
        state.commitSent = state.localCommitSent = false;
        return undefined;
    }
}
exports.OnePhaseCommit = OnePhaseCommit;

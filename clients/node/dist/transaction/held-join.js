"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.HeldJoin = void 0;
const errors_js_1 = require("../values/errors.js");
const patch_js_1 = require("../values/patch.js");
const signal_js_1 = require("../values/signal.js");
const time_js_1 = require("../values/time.js");
const warnings_js_1 = require("../values/warnings.js");
const verdict_js_1 = require("./verdict.js");
// A session is held for this long even if its pool is exhausted.
const HOLD_MIN_MS = 50;
const CHECK_INTERVAL_MS = 10;
const isDecided = (reply) => reply?.outcome === 'COMMITTED' || reply?.outcome === 'ABORTED';
class HeldJoin {
    state;
    links;
    calls;
    own;
    /** `own`: the prepared branches that are left to this service. */
    constructor(state, links, calls, own) {
        this.state = state;
        this.links = links;
        this.calls = calls;
        this.own = own;
    }
    /** Releases the sessions above the client's limit, and returns the fields of FinishJoin. */
    admit() {
        const { branches, max } = this.links.holding;
        for (const branch of this.own.all)
            if (branches.size < max)
                branches.add(branch);
        const released = this.#leave((branch) => !branches.has(branch));
        return { released, tickets: this.own.tickets };
    }
    /** Finishes the branches according to the outcome, and releases their sessions. */
    async finish(outcome) {
        const { state, links: { reports } } = this;
        // After a COMMIT whose reply is lost, a release would make the agent treat the branch as lost.
        const releasing = this.#release(({ guard }) => guard.lost !== undefined);
        const { committed } = await this.own.finish(outcome);
        for (const { resource, finishError } of this.own.all) {
            if (finishError === undefined)
                continue;
            (0, warnings_js_1.warn)(`transaction ${state.gtrid} is ${outcome}, but this service could not finish its branch in ${resource}, ` +
                'and leaves it to the agent', finishError);
        }
        this.#leave(() => true);
        reports.add(committed);
        await Promise.all([releasing, committed.length > 0 && reports.flush().catch(patch_js_1.ignore)]);
    }
    /** Resolves when no session is held any more, and with `needsOutcome` when the wait for the decision has ended too.
     * Undefined: the outcome is not known. Never rejects. */
    async follow(needsOutcome) {
        const { state, links: { activity: { closed }, holding, newer } } = this;
        if (this.own.all.length === 0 && (!needsOutcome || newer.isOutdated(state.gtrid)))
            return undefined;
        const stop = new signal_js_1.Stop();
        const decision = this.calls.awaitOutcome(needsOutcome ? closed : stop);
        const held = this.#hold(decision).catch((error) => {
            (0, warnings_js_1.warn)(`the held sessions of transaction ${state.gtrid} are left to the agents`, error);
            this.#leave(() => true);
        });
        holding.running.add(held);
        await this.links.activity.poll(held);
        holding.running.delete(held);
        stop.abort(null);
        return decision;
    }
    async #hold(decision) {
        const { activity: { closed }, holding } = this.links;
        const until = new time_js_1.Deadline(holding.ms);
        const releasing = [];
        for (let waitMs = HOLD_MIN_MS; this.own.all.length > 0; waitMs = CHECK_INTERVAL_MS) {
            const answered = await (0, time_js_1.finishesWithin)(decision, Math.min(waitMs, until.left), closed);
            const reply = answered ? await decision : undefined;
            if (isDecided(reply)) {
                await this.#conclude(reply);
            }
            else {
                const over = answered || until.left === 0 || closed.aborted;
                releasing.push(this.#release(({ guard, held }) => over || guard.lost !== undefined || held.pool?.isExhausted()));
            }
        }
        await Promise.all(releasing);
    }
    async #conclude({ outcome, heuristic, pending }) {
        const { state, links } = this;
        this.own.verify(pending);
        await this.finish(outcome);
        const verdict = state.vanished.length > 0 && !heuristic ? await (0, verdict_js_1.awaitVerdict)(state, links) : undefined;
        if (heuristic || verdict?.heuristic)
            (0, warnings_js_1.warn)((0, errors_js_1.heuristicOutcome)(state.gtrid).message);
        else if (verdict?.why)
            (0, warnings_js_1.warn)(`transaction ${state.gtrid} is not known to have committed: ${verdict.why}`);
    }
    async #release(which) {
        const released = this.#leave(which);
        if (released.length > 0)
            await this.calls.release(released);
    }
    /** Closes a session that is still tied to its branch. Returns the gids. */
    #leave(which) {
        return this.own.take(which).all.map((branch) => {
            this.links.holding.branches.delete(branch);
            branch.leave();
            return branch.branch.gid;
        });
    }
}
exports.HeldJoin = HeldJoin;

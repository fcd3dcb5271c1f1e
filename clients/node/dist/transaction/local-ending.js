"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.LocalEnding = void 0;
const outcome_js_1 = require("../values/outcome.js");
class LocalEnding {
    state;
    own;
    #outcome;
    constructor(state, own) {
        this.state = state;
        this.own = own;
    }
    /** Commits unless the transaction has failed. Every call gets the first one's outcome. */
    end() { return this.#outcome ??= this.#end(); }
    async #end() {
        const { state, own } = this;
        state.ended = true;
        if (state.signal.aborted)
            state.doom('CLIENT_ROLLBACK', state.signal.reason);
        if (own.firstFailure)
            state.doom('BRANCH_VOTED_NO', own.firstFailure.error);
        const outcome = state.mayCommit() ? await this.#commit() : 'ABORTED';
        if (outcome !== 'COMMITTED')
            await own.abandon();
        return outcome === 'UNKNOWN' ? (0, outcome_js_1.unknownBecause)(own.firstFailure?.error.message ?? '') :
            { ...outcome_js_1.UNKNOWN, outcome, applied: outcome === 'COMMITTED' };
    }
    /** Only in the test mode is there more than one. */
    async #commit() {
        const { state, own } = this;
        state.commitSent = true;
        let kept;
        for (const branch of own.local) {
            const outcome = await branch.commitLocally();
            if (outcome === 'COMMITTED') {
                kept = branch.resource;
                continue;
            }
            state.doom('BRANCH_VOTED_NO', branch.failure?.error);
            state.escapedIn ??= kept;
            state.commitSent = outcome === 'UNKNOWN';
            return outcome;
        }
        return 'COMMITTED';
    }
}
exports.LocalEnding = LocalEnding;

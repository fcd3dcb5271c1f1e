"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.LocalEnding = void 0;
const outcome_js_1 = require("../values/outcome.js");
class LocalEnding {
    fate;
    own;
    #outcome;
    constructor(fate, own) {
        this.fate = fate;
        this.own = own;
    }
    /** Commits unless the transaction has failed. Every call gets the first one's outcome. */
    end() { return this.#outcome ??= this.#end(); }
    async #end() {
        const { fate, own } = this;
        fate.ended = true;
        if (fate.signal.aborted)
            fate.doom('CLIENT_ROLLBACK', fate.signal.reason);
        if (own.firstFailure)
            fate.doom('BRANCH_VOTED_NO', own.firstFailure.error);
        const outcome = fate.mayCommit() ? await this.#commit() : 'ABORTED';
        if (outcome !== 'COMMITTED')
            await own.abandon();
        return outcome === 'UNKNOWN' ? (0, outcome_js_1.unknownBecause)(own.firstFailure?.error.message ?? '') :
            { ...outcome_js_1.UNKNOWN, outcome, applied: outcome === 'COMMITTED' };
    }
    /** Only in the test mode is there more than one. */
    async #commit() {
        const { fate, own } = this;
        fate.commitSent = true;
        let kept;
        for (const branch of own.local) {
            const outcome = await branch.commitLocally();
            if (outcome === 'COMMITTED') {
                kept = branch.resource;
                continue;
            }
            fate.doom('BRANCH_VOTED_NO', branch.failure?.error);
            fate.escapedIn ??= kept;
            fate.commitSent = outcome === 'UNKNOWN';
            return outcome;
        }
        return 'COMMITTED';
    }
}
exports.LocalEnding = LocalEnding;

"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.CommitHooks = void 0;
const messages_js_1 = require("../generated/messages.js");
const errors_js_1 = require("../values/errors.js");
const patch_js_1 = require("../values/patch.js");
const scope_js_1 = require("../values/scope.js");
const time_js_1 = require("../values/time.js");
const warnings_js_1 = require("../values/warnings.js");
const verdict_js_1 = require("./verdict.js");
class CommitHooks {
    fate;
    links;
    #hooks = [];
    #otherwise = patch_js_1.ignore;
    constructor(fate, links) {
        this.fate = fate;
        this.links = links;
    }
    add(hook) { this.#hooks.push(hook); }
    /** `otherwise` is called if polling does not find a commit. */
    addFirst(hook, otherwise) {
        this.#hooks.unshift(hook);
        this.#otherwise = otherwise;
    }
    async run() {
        for (const hook of this.#hooks.splice(0)) {
            await (0, scope_js_1.outside)(hook).catch((error) => {
                (0, warnings_js_1.warn)(`transaction ${this.fate.gtrid} was committed, but an after-commit hook failed`, error);
            });
        }
    }
    /** Polls for the outcome in the background, for a process that has not received it. */
    runWhenCommitted() {
        if (this.#hooks.length === 0)
            return;
        this.links.activity.poll(this.#poll()).catch((error) => {
            (0, warnings_js_1.warn)(`transaction ${this.fate.gtrid} is not known to have committed: its after-commit hooks did not run`, error);
        }).finally(this.#otherwise);
    }
    async #poll() {
        const { fate: { gtrid, deadline }, links } = this;
        const signal = links.activity.closed;
        const giveUp = new time_js_1.Deadline(deadline.left + links.commitForMs);
        // Hooks may read what was written, so they wait until the databases have applied the commit.
        const settled = (reply) => {
            const known = (0, verdict_js_1.verdictIn)(reply, this.fate);
            return known !== undefined && (known.heuristic || known.pending.length === 0 || giveUp.left === 0);
        };
        const { reply, failure } = await links.coordinators.call(messages_js_1.Get, (0, verdict_js_1.verdictRequest)(this.fate), { giveUp, settled, signal })
            .catch(time_js_1.rethrowInterrupted);
        if (failure)
            throw new Error(failure.message);
        const known = (0, verdict_js_1.verdictIn)(reply, this.fate);
        if (known?.heuristic)
            throw (0, errors_js_1.heuristicOutcome)(gtrid);
        if (known?.outcome === 'COMMITTED')
            await links.activity.run(links.commitForMs, () => this.run());
    }
}
exports.CommitHooks = CommitHooks;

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
// A transaction that is still open after this time may be waiting for a framework's hook.
const HOOK_WAIT_MS = 5000;
class CommitHooks {
    fate;
    links;
    #hooks = [];
    #otherwise = patch_js_1.ignore;
    #outcome;
    #polling = false;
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
    #committed() {
        if (!this.#outcome) {
            const { resolve } = this.#outcome = (0, patch_js_1.deferred)();
            this.add(() => { resolve(true); });
        }
        return this.#outcome.promise;
    }
    /** Undefined: the hook that waits for the outcome must run now, because the transaction may be waiting for it. */
    async outcomeUnlessAwaited(awaited) {
        const { fate } = this;
        const committed = this.#committed();
        const waitMs = Math.min(HOOK_WAIT_MS, fate.deadline.left / 2);
        const isAwaited = await (0, time_js_1.finishesWithin)(Promise.race([awaited, committed]), waitMs);
        if (fate.ended)
            return committed;
        if (isAwaited)
            return undefined;
        if (fate.doomed)
            return false;
        (0, warnings_js_1.warn)(`a callback of Knex's executionPromise runs before the outcome of transaction ${fate.gtrid}, which may be ` +
            'waiting for it: use tx.afterCommit for a commit hook, and await for anything else');
        return undefined;
    }
    /** Called after an attempt to end the transaction. Without polling, the hooks that have not run never will. */
    close() { if (this.fate.ended && !this.#polling)
        this.#outcome?.resolve(false); }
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
        this.#polling = true;
        this.links.activity.poll(this.#poll()).catch((error) => {
            (0, warnings_js_1.warn)(`transaction ${this.fate.gtrid} is not known to have committed: its after-commit hooks did not run`, error);
        }).finally(() => {
            this.#otherwise();
            this.#outcome?.resolve(false);
        });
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
        if (known?.abort?.reason === 'PRESUMED') {
            (0, warnings_js_1.warn)(`transaction ${gtrid} is not on record, as after a commit without writes: ` +
                'its after-commit hooks did not run');
        }
        if (known?.outcome === 'COMMITTED')
            await links.activity.run(links.commitForMs, () => this.run());
    }
}
exports.CommitHooks = CommitHooks;

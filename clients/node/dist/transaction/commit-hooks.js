"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.CommitHooks = void 0;
const messages_js_1 = require("../generated/messages.js");
const errors_js_1 = require("../values/errors.js");
const outcome_js_1 = require("../values/outcome.js");
const patch_js_1 = require("../values/patch.js");
const scope_js_1 = require("../values/scope.js");
const time_js_1 = require("../values/time.js");
const warnings_js_1 = require("../values/warnings.js");
const verdict_js_1 = require("./verdict.js");
const always = () => true;
class CommitHooks {
    state;
    links;
    #hooks = [];
    #matters = [];
    #otherwise = patch_js_1.ignore;
    #outcome;
    #polling = false;
    constructor(state, links) {
        this.state = state;
        this.links = links;
    }
    get waiting() { return this.#hooks.length > 0; }
    /** The application would notice a commit. */
    get haveEffects() { return this.#matters.some((matters) => matters()); }
    add(hook, matters = always) {
        this.#hooks.push(hook);
        this.#matters.push(matters);
    }
    /** `otherwise` is called if polling does not find a commit. */
    addFirst(hook, otherwise, matters) {
        this.#hooks.unshift(hook);
        this.#matters.push(matters);
        this.#otherwise = otherwise;
    }
    /** Whether the transaction is known to have committed. */
    committed(matters = always) {
        this.#matters.push(matters);
        if (!this.#outcome) {
            const { resolve } = this.#outcome = Promise.withResolvers();
            this.#hooks.push(() => { resolve(true); });
        }
        return this.#outcome.promise;
    }
    /** Called after an attempt to end the transaction. Without polling, the hooks that have not run never will. */
    close() { if (this.state.ended && !this.#polling)
        this.#outcome?.resolve(false); }
    async run() {
        for (const hook of this.#hooks.splice(0)) {
            await (0, scope_js_1.outside)(hook).catch((error) => {
                (0, warnings_js_1.warn)(`transaction ${this.state.gtrid} was committed, but an after-commit hook failed`, error);
            });
        }
    }
    /** Waits for the outcome in the background, for a process that has not received it. Without `decision` it polls. */
    async runWhenCommitted(decision) {
        if (!this.waiting)
            return;
        const settle = this.defer();
        await this.links.activity.poll(this.#poll(decision)).catch((error) => {
            (0, warnings_js_1.warn)(`transaction ${this.state.gtrid} is not known to have committed: its after-commit hooks did not run`, error);
        });
        await settle(false);
    }
    /** Keeps the hooks after `close`. Returns the function that runs them, or discards those that have not run. */
    defer() {
        this.#polling = true;
        return async (committed) => {
            if (committed)
                await this.run();
            this.#otherwise();
            this.#outcome?.resolve(false);
        };
    }
    async #poll(decision) {
        const { state: { gtrid, deadline }, links } = this;
        const giveUp = new time_js_1.Deadline(deadline.left + links.commitForMs);
        const told = await decision;
        const known = told?.outcome === 'ABORTED' ? (0, outcome_js_1.readReply)(told) : await this.#awaitApplied(giveUp);
        if (told?.heuristic || known?.heuristic)
            throw (0, errors_js_1.heuristicOutcome)(gtrid);
        // Get presumes an abort for a commit without writes.
        if (told?.outcome === 'COMMITTED' || known?.outcome === 'COMMITTED') {
            await links.activity.run(links.commitForMs, () => this.run());
        }
        else if (known?.abort?.reason === 'PRESUMED') {
            (0, warnings_js_1.warn)(`transaction ${gtrid} is not on record, as after a commit without writes: ` +
                'its after-commit hooks did not run');
        }
    }
    /** Hooks may read the writes of any service, so they wait until all databases have applied the commit. */
    async #awaitApplied(giveUp) {
        const { state, links: { activity: { closed: signal }, coordinators } } = this;
        const settled = (reply) => {
            const known = (0, verdict_js_1.verdictIn)(reply, state);
            return known !== undefined && (known.heuristic || known.pending.length === 0 || giveUp.left === 0);
        };
        const { reply, failure } = await coordinators.call(messages_js_1.Get, (0, verdict_js_1.verdictRequest)(state), { giveUp, settled, signal })
            .catch(time_js_1.rethrowInterrupted);
        if (failure)
            throw new Error(failure.message);
        return (0, verdict_js_1.verdictIn)(reply, state);
    }
}
exports.CommitHooks = CommitHooks;

"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.Operations = void 0;
const errors_js_1 = require("../values/errors.js");
const patch_js_1 = require("../values/patch.js");
/** A promise that records whether any code waits for it. */
class Watched extends Promise {
    awaited = false;
    static get [Symbol.species]() { return Promise; }
    then(fulfilled, rejected) {
        this.awaited = true;
        return super.then(fulfilled, rejected);
    }
    /** Resolves when it has settled, without counting as a waiter. */
    settled() { return super.then(patch_js_1.ignore, patch_js_1.ignore); }
}
class Operations {
    state;
    #running = new Set();
    constructor(state) {
        this.state = state;
    }
    run(name, work) {
        // A late call cannot affect the outcome, so its rejection must stay unhandled if nothing awaits it.
        if (this.state.ended)
            return work();
        const result = new Watched((resolve) => {
            resolve(work().catch((error) => { throw this.#failed(error); })
                .finally(() => this.#running.delete(running)));
        });
        const running = { name, awaited: () => result.awaited, settled: result.settled() };
        this.#running.add(running);
        return result;
    }
    /** Counts as running until the returned function is called. */
    hold(name) {
        const running = { name, awaited: () => true };
        this.#running.add(running);
        return () => { this.#running.delete(running); };
    }
    async *stream(name, items) {
        const release = this.hold(name);
        try {
            yield* items;
        }
        catch (error) {
            throw this.#failed(error);
        }
        finally {
            release();
        }
    }
    /** Waits for calls whose promises were discarded: no further work can depend on them. A call that other code is
     * waiting for is part of an unfinished task, and is left for `checkComplete`. */
    async drain() {
        await Promise.resolve(); // `await` subscribes in a microtask.
        const running = [...this.#running];
        if (running.some(({ awaited }) => awaited()))
            this.checkComplete();
        else
            for (const { settled } of running)
                await settled;
    }
    checkComplete() {
        const [running] = this.#running;
        if (!running)
            return;
        this.state.doom('CLIENT_ROLLBACK', new errors_js_1.AssentError('INVALID_ARGUMENT', `${running.name} was still running at commit: await all work in the transaction's function`, { gtrid: this.state.gtrid, branchCause: 'STATEMENT_RUNNING' }));
    }
    #failed(error) {
        // For a StatementError the agent has reported whether the branch can continue (keepOnError).
        if (!this.state.ended && !(error instanceof errors_js_1.StatementError)) {
            this.state.doom((0, errors_js_1.isAccessDenied)(error) ? 'BRANCH_VOTED_NO' : 'CLIENT_ROLLBACK', error);
        }
        return error;
    }
}
exports.Operations = Operations;

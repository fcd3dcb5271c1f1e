"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.patchKnex = patchKnex;
// Applications attach commit hooks to Knex's `trx.executionPromise`. On an attached instance it resolves when a
// savepoint is released, so this makes its callbacks wait for the global outcome. Code that awaits it must continue at
// once instead, because the transaction may be waiting for that code.
const shared_pool_js_1 = require("../integrations/pools/shared-pool.js");
const errors_js_1 = require("../values/errors.js");
const patch_js_1 = require("../values/patch.js");
const scope_js_1 = require("../values/scope.js");
const time_js_1 = require("../values/time.js");
const warnings_js_1 = require("../values/warnings.js");
// A transaction that is still open after this time may be waiting for a framework's hook.
const HOOK_WAIT_MS = 5000;
/** `await` and `Promise.all` subscribe with anonymous built-in functions. */
const resumesWaiter = (callback) => typeof callback === 'function' && callback.name === '' &&
    Function.prototype.toString.call(callback).includes('[native code]');
/** Undefined: the hook that waits for the outcome must run now, because the transaction may be waiting for it. */
async function outcomeUnlessAwaited(hooks, awaited) {
    const { state } = hooks;
    const committed = hooks.committed();
    const waitMs = Math.min(HOOK_WAIT_MS, state.deadline.left / 2);
    const isAwaited = await (0, time_js_1.finishesWithin)(Promise.race([awaited, committed]), waitMs);
    if (state.ended)
        return committed;
    if (isAwaited)
        return undefined;
    if (state.doomed)
        return false;
    (0, warnings_js_1.warn)(`a callback of Knex's executionPromise runs before the outcome of transaction ${state.gtrid}, which may be ` +
        'waiting for it: use tx.afterCommit for a commit hook, and await for anything else');
    return undefined;
}
/** A promise of a hook's chain. */
class Link extends Promise {
    hook;
    static get [Symbol.species]() { return Promise; }
    then(fulfilled, rejected) {
        const { hook } = this;
        if (!resumesWaiter(fulfilled))
            return hook.link(super.then(hook.bind(fulfilled), hook.bind(rejected)));
        hook.awaited.resolve(undefined);
        return super.then(fulfilled, rejected);
    }
    /** The inherited method would look like a waiter. */
    finally(callback) {
        return this.then(async (value) => {
            await callback?.();
            return value;
        }, async (error) => {
            await callback?.();
            throw error;
        });
    }
    markHandled() { void super.then(undefined, patch_js_1.ignore); }
}
/** One chain of callbacks on `executionPromise`. */
class Hook {
    awaited = Promise.withResolvers();
    #links = [];
    #afterEnd = false;
    link(promise) {
        const link = new Link((resolve) => { resolve(promise); });
        link.hook = this;
        this.#links.push(link);
        return link;
    }
    /** A callback keeps the asynchronous context of its registration, whose transaction refuses late statements. */
    bind(callback) {
        return typeof callback === 'function' ?
            (value) => this.#afterEnd ? (0, scope_js_1.outside)(() => callback(value)) : callback(value) : undefined;
    }
    async follow(trx, local) {
        const value = await local;
        const tx = (0, shared_pool_js_1.transactionOf)(await trx.client.acquireConnection());
        const committed = tx && await outcomeUnlessAwaited(tx.hooks, this.awaited.promise);
        this.#afterEnd = committed !== undefined;
        if (committed !== false)
            return value;
        // The transaction has its own error, so a hook without a handler must not end the process.
        for (const link of this.#links)
            link.markHandled();
        throw new errors_js_1.AssentError('NOT_ACTIVE', 'the transaction has aborted, or is not known to have committed');
    }
}
function deferHooks(trx) {
    const local = trx.executionPromise;
    for (const method of ['then', 'finally']) {
        (0, patch_js_1.patch)(local, method, (original, args) => {
            if (trx.isCompleted() || resumesWaiter(args[0]))
                return original(...args);
            const hook = new Hook();
            return hook.link(hook.follow(trx, local))[method](...args);
        });
    }
}
function patchKnex(client, shared) {
    (0, patch_js_1.patch)(client, 'transaction', (original, [container, ...rest]) => {
        const withHooks = (trx) => {
            deferHooks(trx);
            return container(trx);
        };
        const begin = () => original(shared.isShared() ? withHooks : container, ...rest);
        return resumesWaiter(container) ? (0, scope_js_1.inLocalCall)(begin, true) : begin();
    });
}

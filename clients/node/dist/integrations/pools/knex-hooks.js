"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.deferHooks = deferHooks;
// Applications attach commit hooks to Knex's `trx.executionPromise`. On an attached instance it resolves when a
// savepoint is released, so this makes its callbacks wait for the global outcome. Code that awaits it must continue at
// once instead, because the transaction may be waiting for that code.
const errors_js_1 = require("../../values/errors.js");
const patch_js_1 = require("../../values/patch.js");
const scope_js_1 = require("../../values/scope.js");
const shared_pool_js_1 = require("./shared-pool.js");
/** `await` and `Promise.all` subscribe with anonymous built-in functions. */
const resumesWaiter = (callback) => typeof callback === 'function' && callback.name === '' &&
    Function.prototype.toString.call(callback).includes('[native code]');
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
    awaited = (0, patch_js_1.deferred)();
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
        const committed = await tx?.hooks.outcomeUnlessAwaited(this.awaited.promise);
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

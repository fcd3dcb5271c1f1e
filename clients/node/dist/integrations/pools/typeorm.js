"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.shareTypeorm = shareTypeorm;
// TypeORM's driver creates its pools itself, and lends from them through two methods.
const library_internals_js_1 = require("../../values/library-internals.js");
const patch_js_1 = require("../../values/patch.js");
const scope_js_1 = require("../../values/scope.js");
const warnings_js_1 = require("../../values/warnings.js");
const shared_pool_js_1 = require("./shared-pool.js");
const AFTER_COMMIT = 'AfterTransactionCommit';
const connectionIn = (obtained) => Array.isArray(obtained) ? obtained[0] : obtained;
function deferCommitEvent(source, runner) {
    (0, patch_js_1.patch)(runner.broadcaster, 'broadcast', (original, args) => {
        const tx = args[0] === AFTER_COMMIT && (0, shared_pool_js_1.transactionOf)(runner.databaseConnection);
        if (!tx || !source.subscribers.some((one) => one.afterTransactionCommit))
            return original(...args);
        const { data } = runner;
        tx.afterCommit(async () => {
            // The original runner has been released by then, and subscribers may run queries.
            const fresh = Object.assign(source.createQueryRunner(), { data });
            await fresh.broadcaster.broadcast(AFTER_COMMIT).finally(() => fresh.release());
        });
        return Promise.resolve();
    });
    return runner;
}
/**
 * typeorm-transactional exports neither its hooks nor the propagation of a call, and its REQUIRES_NEW is the same call
 * as its NESTED. Programs that use neither are correct, so this can only warn. The library replaces the property
 * `manager` with a getter.
 */
function warnOfTransactional(source) {
    let warned = false;
    return () => {
        if (warned || !Object.getOwnPropertyDescriptor(source, 'manager')?.get)
            return;
        warned = true;
        (0, warnings_js_1.warn)('on an attached DataSource, a transaction of typeorm-transactional is a savepoint: runOnTransactionCommit ' +
            'does not wait for the global commit, and REQUIRES_NEW is rolled back with it. Use ' +
            'currentTransaction().afterCommit(hook) and outside(work)');
    };
}
function shareTypeorm(source) {
    (0, library_internals_js_1.checkSupported)('TypeORM', source);
    const { driver, options } = source;
    const shared = new shared_pool_js_1.SharedPool(async () => {
        const connection = connectionIn(await driver.obtainMasterConnection());
        return { connection, release: (closed) => { connection.release(closed); } };
    }, options.isolationLevel);
    for (const method of ['obtainMasterConnection', 'obtainSlaveConnection']) {
        (0, patch_js_1.patch)(driver, method, async (original) => {
            const handle = await shared.borrow();
            if (handle)
                return options.type === 'postgres' ? [handle, handle.release] : handle;
            const obtained = await shared.waitFor(original);
            shared.watch(connectionIn(obtained));
            return obtained;
        });
    }
    (0, patch_js_1.patch)(driver, 'createQueryRunner', (original, args) => deferCommitEvent(source, original(...args)));
    const warnOnce = warnOfTransactional(source);
    // Entity listeners and subscribers run inside the local transaction of these methods.
    for (const method of ['transaction', 'save', 'remove', 'softRemove', 'recover']) {
        (0, patch_js_1.patch)(source.manager, method, (original, args) => (0, scope_js_1.inLocalCall)(() => {
            if (method === 'transaction' && shared.isShared())
                warnOnce();
            return original(...args);
        }));
    }
    return shared;
}

"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.patchTypeorm = patchTypeorm;
// Makes the afterTransactionCommit subscribers of an attached DataSource wait for the global commit.
const shared_pool_js_1 = require("../integrations/pools/shared-pool.js");
const patch_js_1 = require("../values/patch.js");
const warnings_js_1 = require("../values/warnings.js");
const AFTER_COMMIT = 'AfterTransactionCommit';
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
function patchTypeorm(source, shared) {
    const { driver, manager } = source;
    (0, patch_js_1.patch)(driver, 'createQueryRunner', (original, args) => deferCommitEvent(source, original(...args)));
    const warnOnce = warnOfTransactional(source);
    (0, patch_js_1.patch)(manager, 'transaction', (original, args) => {
        if (shared.isShared())
            warnOnce();
        return original(...args);
    });
}

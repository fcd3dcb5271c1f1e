"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.shareSequelize = shareSequelize;
// Sequelize 6 keeps a pool of its own in its connection manager.
const handle_js_1 = require("../../drivers/handle.js");
const library_internals_js_1 = require("../../values/library-internals.js");
const patch_js_1 = require("../../values/patch.js");
const scope_js_1 = require("../../values/scope.js");
const checkout_hooks_js_1 = require("./checkout-hooks.js");
const driver_pools_js_1 = require("./driver-pools.js");
const shared_pool_js_1 = require("./shared-pool.js");
// findOrCreate survives a duplicate key through a temporary function on PostgreSQL, which cannot be prepared, and by
// catching the error on MariaDB, which would prevent the commit. A savepoint around the INSERT works on both.
function insertUnderSavepoint(sequelize) {
    (0, patch_js_1.patch)(sequelize.getQueryInterface(), 'insert', (original, args) => {
        const options = args[3];
        const handle = options?.transaction?.connection;
        const borrower = (0, handle_js_1.borrowerOf)(handle);
        if (!options?.exception || !options.transaction || !handle || !borrower)
            return original(...args);
        const connection = (0, handle_js_1.deriveHandle)(handle, (operation) => { borrower.submit({ ...operation, keepOnError: true }); });
        const transaction = Object.create(options.transaction, { connection: { value: connection } });
        // The driver replies before the savepoint is released. Until then, a commit would find the INSERT running.
        return Promise.resolve(original(...args.slice(0, 3), { ...options, transaction, exception: false }))
            .finally(() => new Promise((resolve) => {
            const succeed = () => { resolve(undefined); };
            const start = (done) => { done(); succeed(); };
            borrower.submit({ sql: 'findOrCreate', kind: 'protocol', start, succeed, fail: succeed });
        }));
    });
}
function shareSequelize(sequelize) {
    (0, library_internals_js_1.checkSupported)('Sequelize', sequelize);
    const manager = sequelize.connectionManager;
    const wrapper = (0, checkout_hooks_js_1.isReplaced)(manager, 'getConnection') ? 'a wrapper of getConnection()' : undefined;
    const hook = () => sequelize.hasHook('afterPoolAcquire') ? 'a hook afterPoolAcquire' : wrapper;
    const shared = new shared_pool_js_1.SharedPool(async () => {
        const connection = await manager.getConnection({ type: 'write', useMaster: true });
        return { connection, release: (closed) => manager[closed ? 'destroyConnection' : 'releaseConnection'](connection) };
    }, hook, sequelize.options.isolationLevel);
    (0, patch_js_1.patch)(manager, 'getConnection', (original, args) => shared.checkOut(() => original(...args)));
    (0, driver_pools_js_1.routeRelease)(manager, 'releaseConnection');
    (0, driver_pools_js_1.routeRelease)(manager, 'destroyConnection', 'destroy');
    (0, patch_js_1.patch)(sequelize, 'transaction', (original, args) => {
        // With a parent it is a savepoint, and checks out no connection.
        const nested = args[0]?.transaction;
        return nested ? original(...args) : (0, scope_js_1.inLocalCall)(() => original(...args));
    });
    insertUnderSavepoint(sequelize);
    return shared;
}

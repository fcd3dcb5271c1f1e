"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.isMariadbPool = void 0;
exports.routeRelease = routeRelease;
exports.sharePgPool = sharePgPool;
exports.shareMysqlPool = shareMysqlPool;
exports.shareMariadbPool = shareMariadbPool;
// Pools of the drivers, which Kysely and Drizzle use too. Their query methods check out through the patched method.
const node_async_hooks_1 = require("node:async_hooks");
const node_util_1 = require("node:util");
const borrower_js_1 = require("../../drivers/borrower.js");
const drivers_js_1 = require("../../drivers/drivers.js");
const handle_js_1 = require("../../drivers/handle.js");
const promise_driver_js_1 = require("../../drivers/promise-driver.js");
const library_internals_js_1 = require("../../values/library-internals.js");
const patch_js_1 = require("../../values/patch.js");
const scope_js_1 = require("../../values/scope.js");
const bypass_js_1 = require("./bypass.js");
const checkout_hooks_js_1 = require("./checkout-hooks.js");
const shared_pool_js_1 = require("./shared-pool.js");
/** Its event `acquire` passes an internal object, and its query methods do not call getConnection. */
const isMariadbPool = (pool) => (0, patch_js_1.can)(pool, 'getConnection', 'activeConnections');
exports.isMariadbPool = isMariadbPool;
function route(pool, method, shared) {
    (0, checkout_hooks_js_1.noteUnpatched)(pool, method);
    // The application may have bound or promisified the method before it was patched.
    if (!(0, exports.isMariadbPool)(pool))
        (0, checkout_hooks_js_1.onAcquire)(pool, (connection) => shared.watch(connection));
    (0, patch_js_1.patch)(pool, method, (original, args) => {
        if (args[0] && typeof args[0] !== 'function')
            return original(...args); // Selects another pool of a cluster.
        const callback = args[0];
        if (!callback)
            return shared.checkOut(original);
        const borrowed = shared.borrow();
        if (borrowed) {
            (0, patch_js_1.callBack)(borrowed.then((handle) => [handle, handle.release]), callback, undefined, patch_js_1.ignore);
            return undefined;
        }
        const endWait = shared.waiters.add();
        // Without the binding, a waiting checkout would run in the scope of the code that releases a connection.
        const served = node_async_hooks_1.AsyncResource.bind((error, connection, ...rest) => {
            endWait();
            callback(error, connection && shared.watch(connection), ...rest);
        });
        try {
            return (0, scope_js_1.unscoped)(() => original(served));
        }
        catch (error) {
            endWait();
            throw error;
        }
    });
    return shared;
}
/** Makes a pool's method that takes a connection back accept handles. */
function routeRelease(pool, method, action = 'release') {
    (0, patch_js_1.patch)(pool, method, (original, args) => {
        const borrower = (0, handle_js_1.borrowerOf)(args[0]);
        if (!borrower)
            return (0, scope_js_1.unscoped)(() => original(...args));
        if (action === 'release')
            borrower.release();
        else
            borrower.abort(borrower_js_1.CLOSED);
        return Promise.resolve();
    });
}
function sharePgPool(pool) {
    return route(pool, 'connect', new shared_pool_js_1.SharedPool(async () => {
        const connection = await pool.connect();
        return { connection, release: (closed) => connection.release(closed) };
    }, () => (0, checkout_hooks_js_1.hookOfDriverPool)(pool, 'connect')));
}
// In older releases of mysql2, destroy() of the promise API removes the connection from its pool before the handle
// intercepts the call. release() would then leave it open forever.
function releaseToMysqlPool(connection) {
    const core = (0, drivers_js_1.unwrap)(connection);
    if ((0, library_internals_js_1.hasLeftPool)(core))
        core.destroy();
    else
        connection.release();
}
/** `callbacks`: getConnection takes a callback instead of returning a promise. */
function shareMysqlPool(pool, callbacks) {
    const bound = pool.getConnection.bind(pool);
    const get = callbacks ? (0, node_util_1.promisify)(bound) : bound;
    routeRelease(pool, 'releaseConnection');
    const shared = new shared_pool_js_1.SharedPool(async () => {
        const connection = await shared.waitFor(get);
        return { connection, release: () => { releaseToMysqlPool(connection); } };
    }, () => (0, checkout_hooks_js_1.hookOfDriverPool)(pool, 'getConnection'));
    return route(pool, 'getConnection', shared);
}
/** A pool of the package mariadb, which Prisma uses. Only scopes support it. */
function shareMariadbPool(pool) {
    const shared = shareMysqlPool(pool, false);
    for (const method of ['query', 'execute', 'batch', 'importFile']) {
        (0, patch_js_1.patch)(pool, method, (original, args) => {
            const error = (0, bypass_js_1.checkBypass)(shared, (0, promise_driver_js_1.sqlIn)(args[0]) ?? method, false);
            return error ? Promise.reject(error) : original(...args);
        });
    }
    return shared;
}

"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.shareKnex = shareKnex;
// Knex keeps a pool of its own, behind its client's acquireConnection and releaseConnection.
const borrower_js_1 = require("../../drivers/borrower.js");
const handle_js_1 = require("../../drivers/handle.js");
const library_internals_js_1 = require("../../values/library-internals.js");
const patch_js_1 = require("../../values/patch.js");
const scope_js_1 = require("../../values/scope.js");
const checkout_hooks_js_1 = require("./checkout-hooks.js");
const driver_pools_js_1 = require("./driver-pools.js");
const shared_pool_js_1 = require("./shared-pool.js");
function shareKnex(client) {
    (0, library_internals_js_1.checkSupported)('Knex', client);
    let hook = (0, checkout_hooks_js_1.isReplaced)(client, 'acquireConnection') ? 'a wrapper of acquireConnection()' : undefined;
    // This pool does not list its listeners.
    (0, patch_js_1.patch)(client.pool ?? {}, 'on', (original, args) => {
        if (args[0] === 'acquireSuccess' && (0, checkout_hooks_js_1.mayUseConnection)(args[1]))
            hook ??= 'a listener of acquireSuccess';
        return original(...args);
    });
    const shared = new shared_pool_js_1.SharedPool(async () => {
        const connection = await client.acquireConnection();
        return { connection, release: (closed) => {
                // Knex logs this mark as a warning. It recognizes a closed connection of mysql2 without it.
                if (closed && !('threadId' in connection))
                    connection[library_internals_js_1.KNEX_DISPOSED] = 'closed by Assent';
                return client.releaseConnection(connection);
            } };
    }, () => hook);
    (0, patch_js_1.patch)(client, 'acquireConnection', (original) => shared.checkOut(original));
    (0, driver_pools_js_1.routeRelease)(client, 'releaseConnection');
    // The cancellation misses a statement that is still waiting for its turn on the shared connection.
    (0, patch_js_1.patch)(client, 'cancelQuery', (original, args) => {
        (0, handle_js_1.borrowerOf)(args[0])?.abort(borrower_js_1.KNEX_TIMEOUT);
        return (0, scope_js_1.unscoped)(() => original(...args));
    });
    (0, patch_js_1.patch)(client, 'transaction', (original, args) => (0, scope_js_1.inLocalCall)(() => original(...args)));
    return shared;
}

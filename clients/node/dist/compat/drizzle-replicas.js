"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.patchDrizzle = patchDrizzle;
// Sends the reads of an attached result of Drizzle's withReplicas to the primary.
const driver_pools_js_1 = require("../integrations/pools/driver-pools.js");
const patch_js_1 = require("../values/patch.js");
const warnings_js_1 = require("../values/warnings.js");
/** Inside a transaction, a replica's pool lends the primary's connection, so that reads see and lock its data.
 * False: `replica` is not a pool. */
function routeReplica(replica, primary) {
    const { pool = replica } = replica; // mysql2/promise wraps the pool of the callback API.
    const method = 'totalCount' in pool ? 'connect' : 'getConnection';
    if (!(0, patch_js_1.can)(pool, method))
        return false;
    if (method === 'getConnection')
        (0, driver_pools_js_1.routeRelease)(pool, 'releaseConnection');
    (0, patch_js_1.patch)(pool, method, (original, args) => {
        const borrowed = primary.borrow();
        if (!borrowed)
            return original(...args);
        if (!args[0])
            return borrowed;
        (0, patch_js_1.callBack)(borrowed.then((handle) => [handle, handle.release]), args[0], undefined, patch_js_1.ignore);
        return undefined;
    });
    return true;
}
function patchDrizzle(db, shared) {
    if (!db.$primary)
        return;
    const routed = db.$replicas?.map(({ $client = {} }) => $client === db.$client || routeReplica($client, shared));
    if (!routed?.every(Boolean)) {
        (0, warnings_js_1.warn)('reads on the replicas of withReplicas run outside the transaction: read through db.$primary, or use a ' +
            'version of Drizzle that has db.$replicas, with a pool for each replica');
    }
}

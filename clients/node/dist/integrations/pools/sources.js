"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.sharedPoolOf = exports.isTypeorm = exports.isSequelize = exports.isKnexClient = exports.isPoolCluster = void 0;
exports.manage = manage;
exports.hasCheckouts = hasCheckouts;
exports.poolOf = poolOf;
// Recognizes pools and framework instances by their methods, so that this package imports none of them.
const errors_js_1 = require("../../values/errors.js");
const library_internals_js_1 = require("../../values/library-internals.js");
const patch_js_1 = require("../../values/patch.js");
const scope_js_1 = require("../../values/scope.js");
const driver_pools_js_1 = require("./driver-pools.js");
const knex_js_1 = require("./knex.js");
const sequelize_js_1 = require("./sequelize.js");
const shared_pool_js_1 = require("./shared-pool.js");
const typeorm_js_1 = require("./typeorm.js");
const pools = new WeakMap();
/** The namespace behind a result of `of()` in mysql2/promise. Older releases wrap it in the class of a cluster. */
function namespaceOf(source) {
    const { poolNamespace, poolCluster } = source;
    return poolNamespace ?? ((0, patch_js_1.can)(poolCluster, 'of') ? undefined : poolCluster);
}
const isPoolCluster = (source) => (0, patch_js_1.can)(source, 'getConnection', 'of') && !namespaceOf(source);
exports.isPoolCluster = isPoolCluster;
const isKnexClient = (source) => (0, patch_js_1.can)(source, 'queryCompiler', 'queryBuilder');
exports.isKnexClient = isKnexClient;
const isSequelize = (source) => (0, patch_js_1.can)(source, 'getQueryInterface');
exports.isSequelize = isSequelize;
const isTypeorm = (source) => Boolean(source.driver) && (0, patch_js_1.can)(source, 'createQueryRunner');
exports.isTypeorm = isTypeorm;
function shareDrizzle(db) {
    (0, patch_js_1.patch)(db, 'transaction', (original, args) => (0, scope_js_1.inLocalCall)(() => original(...args)));
    return poolOf(db.$client);
}
function share(source) {
    const { client, pool, $client, transacting } = source;
    if ((0, patch_js_1.can)(client, 'queryCompiler'))
        return poolOf(client);
    if ((0, exports.isKnexClient)(source)) {
        if (transacting)
            throw (0, errors_js_1.invalid)('this Knex object is already in a transaction: pass the Knex instance');
        return (0, knex_js_1.shareKnex)(source);
    }
    if ((0, exports.isSequelize)(source))
        return (0, sequelize_js_1.shareSequelize)(source);
    if ((0, exports.isTypeorm)(source))
        return (0, typeorm_js_1.shareTypeorm)(source);
    if ((0, patch_js_1.can)(source, 'selectFrom'))
        throw (0, errors_js_1.invalid)('Kysely does not expose its pool: pass the pool that its dialect uses');
    if ($client)
        return shareDrizzle(source);
    if ((0, patch_js_1.can)(pool, 'getConnection', 'promise'))
        return poolOf(pool); // mysql2/promise.
    const namespace = namespaceOf(source);
    if (namespace)
        return poolOf(namespace);
    if ((0, driver_pools_js_1.isMariadbPool)(source)) {
        throw (0, errors_js_1.invalid)('query() on a pool of the package mariadb cannot be guarded: pass a pool of mysql2');
    }
    if ((0, patch_js_1.can)(source, 'getConnection'))
        return (0, driver_pools_js_1.shareMysqlPool)(source, (0, library_internals_js_1.takesCallbacks)(source));
    return 'totalCount' in source && (0, patch_js_1.can)(source, 'connect') ? (0, driver_pools_js_1.sharePgPool)(source) : undefined;
}
const mariadbPools = new WeakMap();
/** Lets the members of scopes check out from the source's pool. Undefined if it has none. */
function manage(source) {
    if ((0, driver_pools_js_1.isMariadbPool)(source) && !mariadbPools.has(source))
        mariadbPools.set(source, (0, driver_pools_js_1.shareMariadbPool)(source));
    const pool = (0, exports.sharedPoolOf)(source);
    if (pool)
        pool.managed = true;
    return pool;
}
const sharedPoolOf = (source) => mariadbPools.get(source) ?? poolOf(source);
exports.sharedPoolOf = sharedPoolOf;
/** Whether a pool, or the pool of a framework instance, has lent a connection. */
function hasCheckouts(source) {
    if (!source)
        return false;
    const lender = source;
    if (lender.totalCount !== undefined)
        return lender.totalCount > lender.idleCount;
    if ((lender.numUsed?.() ?? lender.using ?? (0, library_internals_js_1.mysql2Checkouts)(source)) > 0)
        return true;
    // The steps from Knex, Sequelize, TypeORM and mysql2/promise to their pools.
    return hasCheckouts(lender.pool ?? lender.master ?? lender.write ??
        lender.connectionManager ?? lender.driver ?? lender.client);
}
/** Undefined if `source` is neither a pool nor a framework instance. */
function poolOf(source) {
    if ((typeof source !== 'object' && typeof source !== 'function') || source === null)
        return undefined;
    if (source instanceof shared_pool_js_1.SharedPool)
        return source;
    if (!pools.has(source))
        pools.set(source, share(source));
    return pools.get(source);
}

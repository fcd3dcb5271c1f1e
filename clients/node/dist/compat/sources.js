"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.patchSource = patchSource;
exports.patchedPoolOf = patchedPoolOf;
const sources_js_1 = require("../integrations/pools/sources.js");
const drizzle_replicas_js_1 = require("./drizzle-replicas.js");
const knex_hooks_js_1 = require("./knex-hooks.js");
const sequelize_hooks_js_1 = require("./sequelize-hooks.js");
const typeorm_hooks_js_1 = require("./typeorm-hooks.js");
const patched = new WeakSet();
function patchSource(source, shared) {
    if (patched.has(source))
        return;
    patched.add(source);
    if (source.client && (0, sources_js_1.isKnexClient)(source.client))
        patchSource(source.client, shared);
    else if ((0, sources_js_1.isKnexClient)(source))
        (0, knex_hooks_js_1.patchKnex)(source, shared);
    else if ((0, sources_js_1.isSequelize)(source))
        (0, sequelize_hooks_js_1.patchSequelize)(source);
    else if ((0, sources_js_1.isTypeorm)(source))
        (0, typeorm_hooks_js_1.patchTypeorm)(source, shared);
    else if (source.$client)
        (0, drizzle_replicas_js_1.patchDrizzle)(source, shared);
}
/** Undefined if `source` is neither a pool nor a framework instance. */
function patchedPoolOf(source) {
    const shared = (0, sources_js_1.poolOf)(source);
    if (shared)
        patchSource(source, shared);
    return shared;
}

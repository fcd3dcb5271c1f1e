"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.nestAdapter = nestAdapter;
// An adapter for @nestjs-cls/transactional, whose transactions are scopes. It imports nothing from NestJS.
const node_async_hooks_1 = require("node:async_hooks");
const local_sql_js_1 = require("../../branch/local-sql.js");
const errors_js_1 = require("../../values/errors.js");
const options_js_1 = require("../../values/options.js");
const patch_js_1 = require("../../values/patch.js");
const scope_js_1 = require("../../values/scope.js");
/** Makes `@Transactional()` run as a scope on one resource. Use one adapter, and one plugin, for each database. */
function nestAdapter(options) {
    (0, options_js_1.checkOptions)('nestAdapter', options, { client: 'object', resource: 'string', sourceToken: 'any', defaultTxOptions: 'object' });
    const { client, resource, sourceToken, defaultTxOptions } = options;
    if (!(0, patch_js_1.can)(client, 'scope') || !resource || !sourceToken) {
        throw (0, errors_js_1.invalid)('nestAdapter: pass client, resource and sourceToken');
    }
    (0, local_sql_js_1.checkResourceName)(resource);
    // The plugin does not tell its adapter the propagation. It begins a transaction inside one of its own only if that
    // must be independent.
    const calls = new node_async_hooks_1.AsyncLocalStorage();
    const inOwnTransaction = () => calls.getStore()?.running === true;
    return { connectionToken: sourceToken, defaultTxOptions, optionsFactory: (source) => {
            const wrap = (given, work, setTx) => {
                const call = { running: true };
                return client.scope({ [resource]: source }, (transactions) => {
                    setTx(transactions[resource]);
                    return calls.run(call, work);
                }, Object.keys(given).length > 0 ? { transactionOptions: { [resource]: given } } : {})
                    .finally(() => { call.running = false; });
            };
            const plain = (0, patch_js_1.can)(source, 'createQueryRunner') ? source.manager : source;
            return {
                wrapWithTransaction: (...args) => inOwnTransaction() ? (0, scope_js_1.outside)(() => wrap(...args)) : wrap(...args),
                wrapWithNestedTransaction: wrap,
                // In `client.scope`, a service without the decorator takes part too.
                getFallbackInstance: () => ((inOwnTransaction() ? undefined : (0, scope_js_1.currentScope)()?.objects?.get(source)) ?? plain),
            };
        } };
}

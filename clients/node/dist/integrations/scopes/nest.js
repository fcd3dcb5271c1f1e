"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.nestAdapter = nestAdapter;
// An adapter for @nestjs-cls/transactional, whose transactions are scopes. It imports nothing from NestJS.
const local_sql_js_1 = require("../../branch/local-sql.js");
const errors_js_1 = require("../../values/errors.js");
const options_js_1 = require("../../values/options.js");
const patch_js_1 = require("../../values/patch.js");
const scope_js_1 = require("../../values/scope.js");
const bypass_js_1 = require("../pools/bypass.js");
const scope_js_2 = require("./scope.js");
const adapted = new WeakSet();
/** The plugin does not pass the propagation to its adapter, and is unaware of scopes and of other plugins. */
function followPropagations(host) {
    if (adapted.has(host))
        return;
    adapted.add(host);
    (0, patch_js_1.patch)(host, 'withoutTransaction', (original, args) => (0, scope_js_1.outside)(() => original(...args)));
    (0, patch_js_1.patch)(host, 'withTransaction', (original, args, receiver) => {
        const [propagation] = args;
        if (propagation === 'REQUIRES_NEW')
            return (0, scope_js_1.outside)(() => original(...args));
        if (!(0, bypass_js_1.runningScope)())
            return original(...args);
        if (propagation === 'SUPPORTS')
            return args.find((one) => typeof one === 'function')();
        if (propagation === 'NEVER' && !receiver.isTransactionActive()) {
            throw (0, errors_js_1.invalid)('a method with Propagation.Never was called inside a transaction: wrap the call in outside()');
        }
        return original(...args);
    });
}
/** `HttpService` sends its request only on subscription. The test is that of RxJS's `isObservable`. */
function refuseObservable(result) {
    if (!(0, patch_js_1.can)(result, 'lift', 'subscribe'))
        return result;
    throw (0, errors_js_1.invalid)('a transactional method has returned an Observable, whose calls would run after the commit: return ' +
        'await firstValueFrom(observable)');
}
/** Makes `@Transactional()` run as a scope on one resource. Use one adapter, and one plugin, for each database. */
function nestAdapter(options) {
    (0, options_js_1.checkOptions)('nestAdapter', options, { client: 'object', host: 'function', resource: 'string', sourceToken: 'any',
        defaultTxOptions: 'object', closeClient: 'boolean' });
    const { client, host, resource, sourceToken, defaultTxOptions, closeClient = true } = options;
    if (!(0, patch_js_1.can)(client, 'scope') || !(0, patch_js_1.can)(host, 'getInstance') || !resource || !sourceToken) {
        throw (0, errors_js_1.invalid)('nestAdapter: pass client, resource, sourceToken, and the class TransactionHost as host');
    }
    (0, local_sql_js_1.checkResourceName)(resource);
    followPropagations(host.prototype);
    // NestJS calls the other shutdown hooks while its server still accepts requests.
    const onApplicationShutdown = closeClient ? () => client.close() : undefined;
    return { connectionToken: sourceToken, defaultTxOptions, onApplicationShutdown, optionsFactory: (source) => {
            client.manage(source);
            const wrap = ({ distributed, ...given }, work, setTx) => client.scope({ [resource]: source }, (all, tx) => {
                setTx(all[resource]);
                return tx.enlistments.links.propagateTo.empty ? work() : Promise.resolve(work()).then(refuseObservable);
            }, {
                ...!distributed && { [scope_js_2.ORDINARY]: true },
                ...Object.keys(given).length > 0 && { transactionOptions: { [resource]: given } },
            });
            const plain = (0, patch_js_1.can)(source, 'createQueryRunner') ? source.manager : source;
            return {
                wrapWithTransaction: wrap,
                wrapWithNestedTransaction: wrap,
                // In `client.scope`, a service without the decorator takes part too.
                getFallbackInstance: () => ((0, scope_js_1.currentScope)()?.objects?.get(source)?.transaction ?? plain),
            };
        } };
}

"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.isIntercepted = exports.withSavepoints = void 0;
exports.intercept = intercept;
// Decides how a framework's own transaction runs. With safeguards, one that has a function and begins inside a scope is
// a nested scope. Any other runs as usual, and marks its context.
const savepoints_js_1 = require("../../branch/savepoints.js");
const errors_js_1 = require("../../values/errors.js");
const patch_js_1 = require("../../values/patch.js");
const scope_js_1 = require("../../values/scope.js");
const bypass_js_1 = require("../pools/bypass.js");
const plain_transactions_js_1 = require("../pools/plain-transactions.js");
const sources_js_1 = require("../pools/sources.js");
const frameworks_js_1 = require("./frameworks.js");
const nested_js_1 = require("./nested.js");
const transaction_methods_js_1 = require("./transaction-methods.js");
const intercepted = new WeakSet();
/** By transaction object: the scope that has last received it. */
const opened = new WeakMap();
/** By level or transaction: settles when the transactions that its code has begun have ended. */
const turns = new WeakMap();
const isOpening = (scope) => scope?.opening?.stage === 'opening';
/** Row locks do not separate transactions on one session, so those of one level run in turn. `on` is the object on
 * which the framework begins it. */
function nest({ tx, level, enlistments }, named, on, work) {
    const { resource } = named;
    const framework = (0, frameworks_js_1.frameworkOf)(resource, on, enlistments.links.testMode, true);
    const run = () => (0, nested_js_1.runNested)(tx, [(0, exports.withSavepoints)({ ...named, framework })], (all) => {
        const result = work(all[resource]);
        if (framework.kind !== 'knex' || (0, patch_js_1.can)(result, 'then'))
            return result;
        throw (0, errors_js_1.invalid)("inside client.scope, the function of Knex's transaction() must return a promise");
    });
    const result = turns.get(level ?? tx)?.then(run) ?? run();
    turns.set(level ?? tx, Promise.allSettled([result]));
    return result.then(); // Its rejection is still unhandled.
}
/** A call on a transaction object. */
function routeSavepoint(transaction, { work, options, proceed }) {
    const scope = (0, bypass_js_1.runningScope)();
    const owner = opened.get(transaction);
    if (!scope || owner?.tx !== scope.tx || isOpening(scope) || typeof work !== 'function')
        return proceed(work);
    const { participant } = owner;
    // Only a fork of MikroORM leads to the entities of its transaction, and only MikroORM's savepoints have options.
    return participant.framework.kind === 'mikro-orm' ?
        nest(scope, { ...participant, options: options }, transaction, work) :
        nest(scope, participant, participant.source, work);
}
/** Makes the savepoints of its transaction object cover all databases. */
const withSavepoints = (participant) => ({ ...participant, onOpen: (transaction) => {
        if (!opened.has(transaction) && !intercepted.has(transaction)) {
            transaction_methods_js_1.METHODS[participant.framework.kind].transaction?.(transaction, (call) => routeSavepoint(transaction, call));
        }
        opened.set(transaction, { tx: (0, scope_js_1.currentScope)()?.tx, participant });
    } });
exports.withSavepoints = withSavepoints;
/** The resource under which the scope uses this source, or another one on the same pool. */
function resourceOf({ objects, enlistments }, source, { owner }) {
    const named = objects?.get(source);
    if (named || !owner)
        return named?.resource;
    const pool = (0, sources_js_1.sharedPoolOf)(owner);
    return [...enlistments.members].find(([, one]) => one instanceof savepoints_js_1.Savepoints && one.branch.held.source === pool)?.[0];
}
/** A call on a source. */
function route(source, framework, call) {
    const { work, options, receiver = source, parent, proceed } = call;
    if (parent)
        return routeSavepoint(parent, call);
    const scope = (0, bypass_js_1.runningScope)();
    if (isOpening(scope))
        return proceed(work); // The scope itself is calling.
    if (typeof work !== 'function') {
        (0, plain_transactions_js_1.expectManualTransaction)();
        return proceed(work);
    }
    const resource = scope?.enlistments.links.safeguards.on &&
        (resourceOf(scope, receiver, framework) ?? resourceOf(scope, source, framework));
    if (!resource)
        return (0, plain_transactions_js_1.runPlainTransaction)(work, proceed);
    const given = Object.values(options ?? {}).some((value) => value !== undefined);
    const named = { resource, source: receiver, options: given ? options : undefined };
    return nest(scope, named, receiver, work);
}
/** An extended client of Prisma inherits the method of its base. */
const keyOf = (source) => source.$transaction ?? source;
const isIntercepted = (source, { kind, inTransaction }) => inTransaction || !transaction_methods_js_1.METHODS[kind].source || intercepted.has(keyOf(source));
exports.isIntercepted = isIntercepted;
function intercept(source, framework) {
    if ((0, exports.isIntercepted)(source, framework))
        return;
    transaction_methods_js_1.METHODS[framework.kind].source?.(source, (call) => route(source, framework, call));
    intercepted.add(keyOf(source));
}

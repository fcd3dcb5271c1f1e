"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.outside = exports.unscoped = exports.nestedTransaction = exports.inScope = exports.inTask = exports.currentTask = exports.currentScope = void 0;
exports.inLocalCall = inLocalCall;
exports.within = within;
exports.findScope = findScope;
// Tracks the transaction that the running code belongs to, across promises, timers and callbacks.
const node_async_hooks_1 = require("node:async_hooks");
const errors_js_1 = require("./errors.js");
// One storage for both, because each storage slows every promise.
const storage = new node_async_hooks_1.AsyncLocalStorage();
const currentScope = () => storage.getStore()?.scope;
exports.currentScope = currentScope;
const currentTask = () => storage.getStore()?.task;
exports.currentTask = currentTask;
const inTask = (task, work) => storage.run({ scope: (0, exports.currentScope)(), task }, work);
exports.inTask = inTask;
const enter = (scope, work) => storage.run({ scope, task: (0, exports.currentTask)() }, work);
const inScope = (tx, enlistments, work) => enter({ tx, enlistments, parent: (0, exports.currentScope)(), localCalls: [] }, work);
exports.inScope = inScope;
function inLocalCall(work) {
    const scope = (0, exports.currentScope)();
    return scope ? enter({ ...scope, localCalls: [...scope.localCalls, {}] }, work) : work();
}
/** Runs `work` in the current transaction, with these parts of its scope replaced. */
function within(parts, work) {
    const scope = (0, exports.currentScope)();
    return enter(scope && { ...scope, ...parts }, work);
}
/** The innermost enclosing scope that matches. */
function findScope(matches) {
    let scope = (0, exports.currentScope)();
    while (scope && (scope.enlistments.suspended || !matches(scope.enlistments)))
        scope = scope.parent;
    return scope;
}
const nestedTransaction = (gtrid) => (0, errors_js_1.invalid)('a transaction that begins inside transaction ' +
    `${gtrid} would commit independently of it: work in currentTransaction(), or wrap the call in outside()`);
exports.nestedTransaction = nestedTransaction;
/** A socket keeps the scope in which it was opened, so pools must always be called through this function. */
const unscoped = (work) => storage.run(undefined, work);
exports.unscoped = unscoped;
/** Runs `work` outside the current transaction: its statements use other connections and commit independently. */
const outside = (work) => enter(undefined, async () => await work());
exports.outside = outside;

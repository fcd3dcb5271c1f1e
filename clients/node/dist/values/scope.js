"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.currentScope = exports.outside = exports.unscoped = exports.nestedTransaction = exports.inScope = void 0;
exports.inLocalCall = inLocalCall;
exports.findScope = findScope;
// Tracks the transaction that the running code belongs to, across promises, timers and callbacks.
const node_async_hooks_1 = require("node:async_hooks");
const errors_js_1 = require("./errors.js");
const storage = new node_async_hooks_1.AsyncLocalStorage();
const inScope = (tx, enlistments, work) => storage.run({ tx, enlistments, parent: storage.getStore(), localCalls: [] }, work);
exports.inScope = inScope;
function inLocalCall(work) {
    const scope = storage.getStore();
    return scope ? storage.run({ ...scope, localCalls: [...scope.localCalls, {}] }, work) : work();
}
/** The innermost enclosing scope that matches. */
function findScope(matches) {
    let scope = storage.getStore();
    while (scope && (scope.enlistments.suspended || !matches(scope.enlistments)))
        scope = scope.parent;
    return scope;
}
const nestedTransaction = ({ tx }) => (0, errors_js_1.invalid)('a transaction that begins inside transaction ' +
    `${tx.gtrid} would commit independently of it: work in currentTransaction(), or wrap the call in outside()`);
exports.nestedTransaction = nestedTransaction;
/** A socket keeps the scope in which it was opened, so pools must always be called through this function. */
const unscoped = (work) => storage.run(undefined, work);
exports.unscoped = unscoped;
/** Runs `work` outside the current transaction: its statements use other connections and commit independently. */
const outside = (work) => (0, exports.unscoped)(async () => await work());
exports.outside = outside;
const currentScope = () => storage.getStore();
exports.currentScope = currentScope;

"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.outside = exports.unscoped = exports.nestedTransaction = exports.inScope = exports.inTask = exports.withMark = exports.currentMark = exports.currentTask = exports.currentScope = void 0;
exports.setMark = setMark;
exports.inLocalCall = inLocalCall;
exports.within = within;
exports.findScope = findScope;
exports.inContext = inContext;
// Tracks the transaction that the running code belongs to, across promises, timers and callbacks.
const node_async_hooks_1 = require("node:async_hooks");
const errors_js_1 = require("./errors.js");
// One storage for all, because each storage slows every promise.
const storage = new node_async_hooks_1.AsyncLocalStorage();
const currentScope = () => storage.getStore()?.scope;
exports.currentScope = currentScope;
const currentTask = () => storage.getStore()?.task;
exports.currentTask = currentTask;
/** The mark of a plain transaction of a framework or a driver. A task, a scope and `outside` begin without one. */
const currentMark = () => storage.getStore()?.mark;
exports.currentMark = currentMark;
const withMark = (mark, work) => storage.run({ ...storage.getStore(), mark }, work);
exports.withMark = withMark;
/** Marks the rest of the running code, and everything that it starts or awaits. */
function setMark(mark) { storage.enterWith({ ...storage.getStore(), mark }); }
const inTask = (task, work) => storage.run({ scope: (0, exports.currentScope)(), task }, work);
exports.inTask = inTask;
const enter = (scope, work) => storage.run({ scope, task: (0, exports.currentTask)() }, work);
const inScope = (tx, enlistments, work) => enter({ tx, enlistments, parent: (0, exports.currentScope)(), localCalls: [] }, work);
exports.inScope = inScope;
function inLocalCall(work, manual = false) {
    const scope = (0, exports.currentScope)();
    if (!scope)
        return work();
    const context = scope.enlistments.servesRequest && !scope.level ? new node_async_hooks_1.AsyncResource('assent.local') : undefined;
    const localCalls = [...scope.localCalls, { manual, context }];
    return storage.run({ ...storage.getStore(), scope: { ...scope, localCalls } }, work);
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
/** Runs `work` with the application's storages as they were in `context`, and with the current transaction and task. */
function inContext(context, work) {
    const own = storage.getStore();
    return context.runInAsyncScope(() => storage.run(own, work));
}
/** A socket keeps the scope in which it was opened, so pools must always be called through this function. */
const unscoped = (work) => storage.run(undefined, work);
exports.unscoped = unscoped;
/** Runs `work` outside the current transaction: its statements use other connections and commit independently. */
const outside = (work) => enter(undefined, async () => await work());
exports.outside = outside;

"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.can = exports.ignore = void 0;
exports.patch = patch;
exports.callBack = callBack;
exports.deferred = deferred;
// Helpers for objects of drivers and frameworks, whose types this package does not import.
const timers_js_1 = require("./timers.js");
const ignore = () => undefined;
exports.ignore = ignore;
const can = (object, ...methods) => methods.every((method) => typeof object?.[method] === 'function');
exports.can = can;
/** Replaces a method of this one object. `original` is bound to the receiver of the call. */
function patch(object, name, replacement) {
    const methods = object;
    const original = methods[name];
    if (!original)
        return;
    methods[name] = function (...args) {
        return replacement(original.bind(this ?? object), args, this ?? object);
    };
}
/** Calls back outside the promise chain, so that an exception of the callback is uncaught, as with the driver. */
function callBack(results, callback, ...onError) {
    results.then((values) => { (0, timers_js_1.queueMicrotask)(() => { callback(null, ...values); }); }, (error) => { (0, timers_js_1.queueMicrotask)(() => { callback(error, ...onError); }); });
}
function deferred() {
    let resolve = exports.ignore;
    let reject = exports.ignore;
    const promise = new Promise((...settle) => { [resolve, reject] = settle; });
    return { promise, resolve, reject };
}

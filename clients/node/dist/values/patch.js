"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.isPlain = exports.can = exports.ignore = void 0;
exports.patch = patch;
exports.callBack = callBack;
// Helpers for objects of drivers and frameworks, whose types this package does not import.
const timers_js_1 = require("./timers.js");
const ignore = () => undefined;
exports.ignore = ignore;
const hasMethod = (object, name) => typeof object?.[name] === 'function';
const can = (object, method, second, third) => hasMethod(object, method) && (!second || hasMethod(object, second)) && (!third || hasMethod(object, third));
exports.can = can;
/** False also for the plain objects of another realm. */
const isPlain = (value) => typeof value === 'object' && value !== null && Object.getPrototypeOf(value) === Object.prototype;
exports.isPlain = isPlain;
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

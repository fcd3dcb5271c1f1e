"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.mayUseConnection = void 0;
exports.isReplaced = isReplaced;
exports.noteUnpatched = noteUnpatched;
exports.onAcquire = onAcquire;
exports.hookOfDriverPool = hookOfDriverPool;
const patch_js_1 = require("../../values/patch.js");
const replacedBeforePatch = new WeakMap();
const ownListeners = new WeakSet();
/** Whether the checkout method is not the library's own: the object, a subclass or an assignment to the prototype has
 * replaced it. */
function isReplaced(owner, method) {
    let definitions = 0;
    for (let one = owner; one; one = Reflect.getPrototypeOf(one)) {
        if (Object.hasOwn(one, method))
            ++definitions;
    }
    return (0, patch_js_1.can)(owner, method) && (definitions > 1 || Reflect.get(owner, method).name !== method);
}
/** Precedes Assent's patch of a driver's pool, which must not count as a replacement. */
function noteUnpatched(pool, method) {
    replacedBeforePatch.set(pool, isReplaced(pool, method));
}
/** An arrow function without parameters, as for metrics, can't reach the connection. */
const mayUseConnection = (listener) => !/^(async\s*)?\(\s*\)\s*=>/.test(String(listener));
exports.mayUseConnection = mayUseConnection;
function onAcquire(pool, listener) {
    ownListeners.add(listener);
    pool.on?.('acquire', listener);
}
/** Describes the hook of a driver's pool, if it has one. */
function hookOfDriverPool(pool, method) {
    if (replacedBeforePatch.get(pool) ?? isReplaced(pool, method))
        return `a wrapper of ${method}()`;
    const listens = pool.listeners?.('acquire').some((one) => !ownListeners.has(one) && (0, exports.mayUseConnection)(one));
    return listens ? 'a listener of acquire' : undefined;
}

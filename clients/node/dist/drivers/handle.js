"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.borrowerOf = void 0;
exports.deriveHandle = deriveHandle;
exports.makeHandle = makeHandle;
// The connection that a pool returns inside a transaction: a proxy of the enlisted connection for one borrower.
const library_internals_js_1 = require("../values/library-internals.js");
const patch_js_1 = require("../values/patch.js");
const borrower_js_1 = require("./borrower.js");
const SENDING = new Set(['query', 'execute', 'prepare', 'addCommand', 'batch', 'queryStream',
    'importFile', 'beginTransaction', 'commit', 'rollback', 'ping', 'reset', 'changeUser']);
// A WeakMap would keep each finished transaction alive through a minor garbage collection.
const PARTS = Symbol('assent.handle');
function partsOf(handle) {
    const parts = handle?.[PARTS];
    return parts?.handle === handle ? parts : undefined;
}
const borrowerOf = (handle) => partsOf(handle)?.borrower;
exports.borrowerOf = borrowerOf;
/** Another handle of the same borrower, whose operations go to `submit`. */
function deriveHandle(handle, submit) {
    const found = partsOf(handle);
    return found ? makeHandle(found.connection, { ...found.borrower, submit }) : handle;
}
function makeHandle(connection, borrower) {
    const release = (discard) => { borrower.release(Boolean(discard)); };
    const destroy = (callback) => {
        borrower.abort(borrower_js_1.CLOSED);
        return Promise.resolve().then(callback);
    };
    const bindStatement = (callback) => (error, statement) => {
        callback(error, statement && (0, library_internals_js_1.statementOn)(statement, handle));
    };
    // Not shared with other borrowers: the methods that this one replaces, and Sequelize's mark of a checkout.
    const own = new Map([[library_internals_js_1.SEQUELIZE_CHECKOUT, undefined]]);
    const handle = new Proxy(connection, {
        set(target, name, value) {
            // Knex abandons a statement without notifying the driver.
            if (name === library_internals_js_1.KNEX_DISPOSED && value?.name === 'KnexTimeoutError') {
                borrower.abort(borrower_js_1.KNEX_TIMEOUT);
            }
            if (!own.has(name) && !(typeof value === 'function' && name in target))
                return Reflect.set(target, name, value);
            own.set(name, value);
            return true;
        },
        get(target, name) {
            if (name === PARTS)
                return { handle, connection, borrower };
            if (own.has(name))
                return own.get(name);
            if (name === 'release')
                return release;
            const value = Reflect.get(target, name);
            // promise() and the disposers must see the handle as `this`.
            if (typeof value !== 'function' || typeof name === 'symbol' || name === 'constructor' ||
                (0, library_internals_js_1.makesPromiseWrapper)(name)) {
                return value;
            }
            if (name === 'end' || name === 'destroy' || name === 'close')
                return destroy;
            return (...args) => {
                if (name === 'prepare' && (0, patch_js_1.can)(args, '1'))
                    args[1] = bindStatement(args[1]);
                const result = (0, borrower_js_1.callAs)(SENDING.has(name) ? borrower : undefined, () => value.apply(target, args));
                return result === target ? handle : result;
            };
        },
    });
    return handle;
}

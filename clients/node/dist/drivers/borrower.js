"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.lentOutside = exports.enlisted = exports.KNEX_TIMEOUT = exports.CLOSED = exports.refusing = void 0;
exports.callAs = callAs;
exports.recipientFor = recipientFor;
// Decides which transaction a call on a connection belongs to.
const scope_js_1 = require("../values/scope.js");
const timers_js_1 = require("../values/timers.js");
/** Fails every call with the error that `refusal` returns. */
const refusing = (refusal) => ({ submit: (operation) => {
        const error = refusal();
        (0, timers_js_1.nextTick)(() => { operation.fail(error); });
    } });
exports.refusing = refusing;
exports.CLOSED = 'the application closed the connection before the transaction ended';
exports.KNEX_TIMEOUT = 'a statement timed out in Knex, and could still have taken effect';
/** The connections that are enlisted, each with the recipient of calls that are made directly on it. */
exports.enlisted = new WeakMap();
/** Connections that an attached or managed pool has lent outside a transaction, each with the check against use inside
 * one. */
exports.lentOutside = new WeakMap();
let caller;
/** Attributes the driver calls that `work` makes synchronously. */
function callAs(who, work) {
    const previous = caller;
    caller = who;
    try {
        return work();
    }
    finally {
        caller = previous;
    }
}
/** Undefined: the call belongs to no transaction. The scope has priority over the connection's current transaction,
 * so that late work cannot reach the next one. `sql` is unset if the call runs no statement. */
function recipientFor(connection, sql) {
    if (caller)
        return caller === 'unguarded' ? undefined : caller;
    return (0, scope_js_1.findScope)((one) => one.recipients.has(connection))?.enlistments.recipients.get(connection) ??
        exports.enlisted.get(connection) ?? exports.lentOutside.get(connection)?.(sql);
}

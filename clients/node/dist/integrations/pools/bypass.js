"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.runningScope = runningScope;
exports.servingScope = servingScope;
exports.isFinalHook = isFinalHook;
exports.checkWrite = checkWrite;
exports.checkBypass = checkBypass;
exports.observeStatement = observeStatement;
// Checks the statements on a managed pool that do not come through a scope's transaction objects.
const sql_js_1 = require("../../branch/guards/sql.js");
const borrower_js_1 = require("../../drivers/borrower.js");
const member_js_1 = require("../../transaction/member.js");
const errors_js_1 = require("../../values/errors.js");
const scope_js_1 = require("../../values/scope.js");
const plain_transactions_js_1 = require("./plain-transactions.js");
const HAZARD = 'a write inside client.scope has bypassed its transaction objects, and commits independently of it';
const REQUEST_HAZARD = "a joined request has written outside client.scope, independently of its caller's transaction";
/** In the test mode, the frameworks of a scope run on ordinary checkouts. */
const testConnections = new WeakMap();
/** The innermost call of `client.scope` that the running code is in. */
function runningScope() {
    const scope = (0, scope_js_1.findScope)(({ state }) => !state.ended);
    return scope?.opening ? scope : undefined;
}
/** The request that the middleware has joined, if the running code is in no other transaction. */
function servingScope() {
    const scope = (0, scope_js_1.findScope)(({ state }) => !state.ended);
    return scope?.enlistments.servesRequest ? scope : undefined;
}
/** The code is a framework's hook that runs after its transaction, but before the end of the scope. */
function isFinalHook({ opening, level, enlistments }) {
    const { stage } = opening;
    return stage === 'threw' ? !level : stage === 'returned' && enlistments.links.testMode;
}
function refuse({ state }, error) {
    state.doom('CLIENT_ROLLBACK', error);
    return error;
}
/** Returns the error for a write that must not run, and then prevents the commit. */
function checkWrite({ enlistments, opening }, sql, postgres) {
    if (!(0, sql_js_1.mayWrite)(sql, postgres) || !enlistments.links.safeguards.apply(opening ? HAZARD : REQUEST_HAZARD)) {
        return undefined;
    }
    return refuse(enlistments, (0, errors_js_1.invalid)(opening ? 'a statement that may write has bypassed the enclosing client.scope, ' +
        "and would commit independently of it: use the scope's transaction object, a nested scope, or outside()" :
        "a statement that may write would commit independently of this request's transaction: run it in client.scope, " +
            'or in outside()'));
}
/** As `checkWrite`, for any statement on an ordinary checkout. */
function checkBypass(pool, sql, postgres) {
    const scope = runningScope() ?? servingScope();
    if (!scope || (scope.opening && isFinalHook(scope)))
        return undefined;
    const { enlistments } = scope;
    const stale = enlistments.call?.parking.sessions.on(pool)?.changed && /^\W*(SELECT|WITH)\b.*\bFROM\b/is.test(sql);
    return checkWrite(scope, sql, postgres) ?? (stale ? refuse(enlistments, (0, errors_js_1.invalid)('a query on the pool would not see ' +
        'the earlier changes of this transaction: use the transaction object of client.scope, or outside()')) : undefined);
}
function checkInTestMode(scope, pool, driver, sql) {
    const { enlistments, opening, level } = scope;
    const own = testConnections.get(enlistments) ?? new Map();
    testConnections.set(enlistments, own);
    const { stage, resource } = opening;
    if (stage === 'opening' && !own.has(driver))
        own.set(driver, { resource, outermost: !level });
    const connection = own.get(driver);
    enlistments.state.rollbacks.noteStatement(connection?.resource ?? driver, sql, driver.family === 'pg');
    if (stage === 'opening')
        return undefined;
    if (!connection)
        return checkBypass(pool, sql, driver.family === 'pg');
    if (/^\s*(COMMIT|ROLLBACK|RELEASE)\b/i.test(sql))
        return undefined;
    const error = enlistments.promotion?.noteTestStatement(driver, connection.outermost);
    return error && refuse(enlistments, error);
}
/** The drivers lose the asynchronous context in their callbacks. An operation keeps it. */
const keepingContext = { submit: member_js_1.send };
/** Sees each statement on an ordinary checkout. Undefined: it runs as usual. */
function observeStatement(pool, driver, sql, safeguards) {
    const scope = runningScope();
    const tested = scope?.enlistments.links.testMode;
    const error = tested ? checkInTestMode(scope, pool, driver, sql) : checkBypass(pool, sql, driver.family === 'pg');
    if (error)
        return (0, borrower_js_1.refusing)(() => error);
    if (!tested || !testConnections.get(scope.enlistments)?.has(driver))
        (0, plain_transactions_js_1.notePlainStatement)(driver, sql);
    const hasCallbacks = driver.interceptsAll !== undefined; // pg and mysql2.
    const observed = (scope ?? servingScope()) !== undefined || (0, plain_transactions_js_1.inPlainTransaction)();
    return safeguards && hasCallbacks && observed ? keepingContext : undefined;
}

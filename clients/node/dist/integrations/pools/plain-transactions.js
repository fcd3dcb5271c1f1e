"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.hasPlainTransactions = exports.inPlainTransaction = void 0;
exports.runPlainTransaction = runPlainTransaction;
exports.expectManualTransaction = expectManualTransaction;
exports.notePlainStatement = notePlainStatement;
// Tracks the transactions that a framework or a driver runs outside any scope, so that a scope can detect that it
// begins inside one. Each marks the asynchronous context of the code that has begun it.
const sql_js_1 = require("../../branch/guards/sql.js");
const patch_js_1 = require("../../values/patch.js");
const scope_js_1 = require("../../values/scope.js");
/** By connection: the transactions that have sent BEGIN, and neither COMMIT nor ROLLBACK. */
const begun = new Map();
// A closed connection no longer reports its ROLLBACK.
const isClosed = (driver) => driver.interceptsAll?.() === false;
class PlainTransaction {
    manual;
    /** Set by its BEGIN. */
    driver;
    /** The framework is in the application's function. */
    running = false;
    #parent;
    /** `manual`: the application ends it by a call, so nothing limits its mark to the code inside it. Such a mark does
     * not keep the previous one, which may be that of a concurrent task. */
    constructor(manual) {
        this.manual = manual;
        const enclosing = (0, scope_js_1.currentMark)()?.innermostOpen;
        this.#parent = manual && enclosing?.manual ? enclosing.#parent : enclosing;
    }
    get innermostOpen() {
        const { driver } = this;
        const open = this.running || (driver && begun.get(driver) === this && !isClosed(driver));
        return open ? this : this.#parent?.innermostOpen;
    }
}
const inPlainTransaction = () => (0, scope_js_1.currentMark)()?.innermostOpen !== undefined;
exports.inPlainTransaction = inPlainTransaction;
const hasPlainTransactions = () => [...begun.keys()].some((driver) => !isClosed(driver));
exports.hasPlainTransactions = hasPlainTransactions;
/** `begin` starts the framework's transaction around the function that it receives. */
function runPlainTransaction(work, begin) {
    const plain = new PlainTransaction(false);
    const end = () => { plain.running = false; };
    return (0, scope_js_1.withMark)(plain, () => begin((...args) => {
        let result;
        plain.running = true;
        try {
            result = (0, scope_js_1.withMark)(plain, () => work(...args)); // The framework's own calls may have replaced the mark.
        }
        finally {
            if (!(0, patch_js_1.can)(result, 'then'))
                end();
        }
        return (0, patch_js_1.can)(result, 'then') ? Promise.resolve(result).finally(end) : result;
    }));
}
/** Call it synchronously from the application's call that begins a transaction without a function. */
function expectManualTransaction() {
    const plain = new PlainTransaction(true);
    (0, scope_js_1.setMark)(plain);
    return plain;
}
function notePlainStatement(driver, sql) {
    if (!/^\s*(BEGIN|START|COMMIT|END|ROLLBACK|ABORT|\/\*|--)/i.test(sql))
        return;
    const kind = (0, sql_js_1.classify)(sql, (0, sql_js_1.defaultSyntax)(driver.family === 'pg'));
    // A text with several statements counts by its first and its last.
    const several = kind === 'forbidden';
    if (kind === 'commit' || kind === 'rollback' || (several && /\b(COMMIT|END|ROLLBACK|ABORT)[\s;]*$/i.test(sql))) {
        begun.delete(driver);
    }
    else if (kind === 'begin' || (several && /^\s*(BEGIN|START)/i.test(sql))) {
        for (const other of begun.keys())
            if (isClosed(other))
                begun.delete(other);
        const marked = (0, scope_js_1.currentMark)();
        const plain = marked && !marked.driver ? marked : expectManualTransaction();
        plain.driver = driver;
        begun.set(driver, plain);
    }
}

"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.manageSource = manageSource;
exports.checkFirstUse = checkFirstUse;
const errors_js_1 = require("../../values/errors.js");
const plain_transactions_js_1 = require("../pools/plain-transactions.js");
const request_reads_js_1 = require("../pools/request-reads.js");
const sources_js_1 = require("../pools/sources.js");
const own_transactions_js_1 = require("./own-transactions.js");
const transaction_methods_js_1 = require("./transaction-methods.js");
/** Returns the source's pool, unless the framework hides it. */
function manageSource(links, source, framework) {
    // Tests may pass mocks, and their own transactions.
    if (links.testMode && (!links.safeguards.on || framework.inTransaction))
        return undefined;
    const pool = framework.owner && (0, sources_js_1.manage)(framework.owner);
    (0, own_transactions_js_1.intercept)(source, framework);
    if (!links.safeguards.on)
        return pool;
    (0, transaction_methods_js_1.isolatePrismaArrays)();
    if (framework.kind === 'prisma')
        (0, request_reads_js_1.noteBatchedQueries)();
    if (pool)
        pool.safeguards = true;
    return pool;
}
/** A transaction that has begun before its source was observed has left no mark, and may enclose the scope. */
function checkFirstUse({ resource, source, framework }) {
    const { owner, kind } = framework;
    if (kind === 'mikro-orm')
        return; // Each request may have a new fork, and a scope cannot open inside its context.
    const unseen = owner && (0, sources_js_1.sharedPoolOf)(owner)?.managed === false ? (0, sources_js_1.hasCheckouts)(owner) :
        !(0, own_transactions_js_1.isIntercepted)(source, framework) && (0, plain_transactions_js_1.hasPlainTransactions)();
    if (!unseen)
        return;
    throw (0, errors_js_1.invalid)(`scope: the source for ${resource} is already in use, so Assent cannot tell whether this scope is ` +
        'inside one of its transactions: pass the source to client.manage when you create it');
}

"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.NO_ISOLATION = void 0;
exports.checkBegin = checkBegin;
exports.begin = begin;
// Begins a transaction, and its branches on the application's connections.
const connections_js_1 = require("../branch/connections.js");
const own_branch_js_1 = require("../branch/own-branch.js");
const own_branches_js_1 = require("../branch/own-branches.js");
const errors_js_1 = require("../values/errors.js");
const protocols_js_1 = require("../values/protocols.js");
const scope_js_1 = require("../values/scope.js");
const time_js_1 = require("../values/time.js");
const begin_calls_js_1 = require("./begin-calls.js");
const begin_options_js_1 = require("./begin-options.js");
const begin_plan_js_1 = require("./begin-plan.js");
const promotion_js_1 = require("./promotion.js");
const state_js_1 = require("./state.js");
const transaction_js_1 = require("./transaction.js");
exports.NO_ISOLATION = 'the coordinator is too old for isolation across databases: upgrade it';
function checkBegin(options) {
    (0, begin_options_js_1.checkBeginValues)(options);
    const request = (0, scope_js_1.findScope)(({ state, servesRequest }) => servesRequest && !state.ended);
    if (request)
        throw (0, scope_js_1.nestedTransaction)(request.enlistments.state.gtrid);
}
async function takeAll(links, connections, signal) {
    const taken = new Map();
    try {
        // Connections are checked out one at a time in a fixed order, so that transactions cannot deadlock on the pools.
        for (const resource of Object.keys(connections).sort()) {
            const source = connections[resource];
            taken.set(resource, await connections_js_1.Held.take(resource, source, links.poolOf(source), Infinity, signal));
        }
        return taken;
    }
    catch (error) {
        for (const held of taken.values())
            held.release();
        throw error;
    }
}
let localTransactions = 0;
async function beginLocally(links, options) {
    const { connections = {}, timeoutMs = 0, signal } = options;
    const state = new state_js_1.State(`local-${++localTransactions}`, '', new time_js_1.Deadline(timeoutMs || Infinity), 'begun', signal);
    state.local = state.enforcesDeadline = true;
    const promotion = new promotion_js_1.Promotion(state, links, { ...options });
    const transaction = new transaction_js_1.Transaction(state, links, new own_branches_js_1.OwnBranches(), undefined, promotion);
    try {
        for (const resource of Object.keys(connections).sort()) {
            await transaction.enlistments.offer(resource, connections[resource]);
        }
        return transaction;
    }
    catch (thrown) {
        const error = await transaction.giveUp(thrown);
        await transaction.close();
        throw error;
    }
}
async function begin(links, options) {
    checkBegin(options);
    const { connections = {}, signal, protocol = '2pc', isolation } = options;
    if (!['serializable', 'SERIALIZABLE'].includes(isolation ?? 'serializable')) {
        throw (0, errors_js_1.invalid)(`isolation is ${JSON.stringify(isolation)}: pass 'serializable', or omit it. tx.open sets the ` +
            'level of one branch, and client.snapshot reads consistently');
    }
    signal?.throwIfAborted();
    const global = Boolean(options.clientKey) || isolation !== undefined || protocol === '3pc';
    if (links.testMode || (!global && (options.localFirst ?? links.localFirst))) {
        return await beginLocally(links, options);
    }
    const held = await takeAll(links, connections, signal);
    let obtained;
    try {
        obtained = await (0, begin_calls_js_1.obtain)(new begin_plan_js_1.BeginPlan(links, { ...options }, held), links.beginForMs, signal);
    }
    catch (error) {
        for (const one of held.values())
            one.release();
        throw error instanceof time_js_1.Interrupted ? error.reason : error;
    }
    const { reply } = obtained.begun;
    const committed = reply.outcome === 'COMMITTED';
    const state = new state_js_1.State(reply.gtrid, reply.token, new time_js_1.Deadline(obtained.remainingMs), committed ? 'committed-before' : 'begun', signal);
    state.adopt(obtained);
    const own = new own_branches_js_1.OwnBranches();
    const transaction = new transaction_js_1.Transaction(state, links, own);
    const registered = [...held].map(([resource, one], index) => new own_branch_js_1.OwnBranch(state, resource, reply.branches[index] ?? { gid: '', kind: '' }, one, links.makeGuard, one.pool?.attachments.get(links)?.options));
    if (committed) {
        for (const one of held.values())
            one.release();
        return transaction;
    }
    for (const branch of registered)
        own.add(branch);
    const problem = registered.some(({ branch }) => !branch.statements) ?
        'the coordinator has not registered the connections with Begin: it is older than this client; use tx.enlist' :
        protocol === '3pc' && reply.protocol !== (0, protocols_js_1.toProtocol)(protocol) ?
            `protocol is '${protocol}', but the coordinator is too old for it: upgrade the coordinator, or use '2pc'` :
            reply.isolation !== obtained.plan.isolation ? exports.NO_ISOLATION : undefined;
    const failure = problem ? { error: (0, errors_js_1.invalid)(problem) } : await own.open();
    for (const branch of registered)
        transaction.enlistments.add(branch);
    if (!failure)
        return transaction;
    const error = await transaction.giveUp(failure.error);
    await transaction.close();
    throw error;
}

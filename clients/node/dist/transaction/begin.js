"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.NO_ISOLATION = exports.BEGIN_OPTIONS = void 0;
exports.checkBeginValues = checkBeginValues;
exports.checkBegin = checkBegin;
exports.begin = begin;
// How a transaction begins, and the connections of one's own with it.
const connections_js_1 = require("../branch/connections.js");
const fate_js_1 = require("../branch/fate.js");
const own_branch_js_1 = require("../branch/own-branch.js");
const own_branches_js_1 = require("../branch/own-branches.js");
const errors_js_1 = require("../values/errors.js");
const protocols_js_1 = require("../values/protocols.js");
const scope_js_1 = require("../values/scope.js");
const time_js_1 = require("../values/time.js");
const begin_calls_js_1 = require("./begin-calls.js");
const begin_plan_js_1 = require("./begin-plan.js");
const transaction_js_1 = require("./transaction.js");
/** @internal */
exports.BEGIN_OPTIONS = {
    label: 'string', clientKey: 'string', timeoutMs: 'any', signal: 'object', protocol: 'string', connections: 'object',
    traceparent: 'any', onePhase: 'boolean', isolation: 'string',
};
exports.NO_ISOLATION = 'the coordinator is too old for isolation across databases: upgrade it';
const NAME_BYTES_MAX = 128;
const TIMEOUT_MAX_MS = 3_600_000;
function checkBeginValues(options) {
    const { label, clientKey, timeoutMs = 0, protocol = '2pc', connections = {} } = options;
    (0, connections_js_1.checkConnections)(connections);
    for (const [name, text = ''] of Object.entries({ label, clientKey })) {
        const bytes = Buffer.byteLength(text);
        if (bytes > NAME_BYTES_MAX)
            throw (0, errors_js_1.invalid)(`${name} has ${bytes} bytes: at most ${NAME_BYTES_MAX} are allowed`);
    }
    if (!(timeoutMs >= 0 && timeoutMs <= TIMEOUT_MAX_MS)) {
        throw (0, errors_js_1.invalid)(`timeoutMs is ${timeoutMs}: pass milliseconds, at most 3600000 (1 h), or omit it for 60 s`);
    }
    if (!(0, protocols_js_1.isProtocol)(protocol)) {
        throw (0, errors_js_1.invalid)(`protocol is ${JSON.stringify(protocol)}: pass '2pc', '3pc' or 'parallel'`);
    }
    if (protocol !== '2pc' && Object.keys(connections).length > 0) {
        throw (0, errors_js_1.invalid)(`protocol '${protocol}' does not support the option connections: use tx.execute, or '2pc'`);
    }
}
function checkBegin(options) {
    checkBeginValues(options);
    const request = (0, scope_js_1.findScope)(({ fate, servesRequest }) => servesRequest && !fate.ended);
    if (request)
        throw (0, scope_js_1.nestedTransaction)(request);
}
async function takeAll(connections, signal) {
    const taken = new Map();
    try {
        // One after the other and in a fixed order: transactions that hold one connection and wait for the other
        // would otherwise wait for each other.
        for (const resource of Object.keys(connections).sort()) {
            taken.set(resource, await connections_js_1.Held.take(resource, connections[resource], Infinity, signal));
        }
        return taken;
    }
    catch (error) {
        for (const held of taken.values())
            held.release();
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
    const held = await takeAll(connections, signal);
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
    const fate = new fate_js_1.Fate(reply.gtrid, reply.token, new time_js_1.Deadline(obtained.remainingMs), committed ? 'committed-before' : 'begun', signal);
    fate.adopt(obtained);
    const own = new own_branches_js_1.OwnBranches();
    const transaction = new transaction_js_1.Transaction(fate, links, own);
    const registered = [...held].map(([resource, one], index) => new own_branch_js_1.OwnBranch(fate, resource, reply.branches[index] ?? { gid: '', kind: '' }, one, 'APP', one.pool?.attachments.get(links)?.options));
    if (committed) {
        for (const one of held.values())
            one.release();
        return transaction;
    }
    for (const branch of registered)
        own.add(branch);
    const problem = registered.some(({ branch }) => !branch.statements) ?
        'the coordinator has not registered the connections with Begin: it is older than this client; use tx.enlist' :
        protocol !== '2pc' && reply.protocol !== (0, protocols_js_1.toProtocol)(protocol) ?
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

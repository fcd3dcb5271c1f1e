"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.BEGIN_OPTIONS = void 0;
exports.begin = begin;
// How a transaction begins, and the connections of one's own with it.
const grpc_js_1 = require("@grpc/grpc-js");
const connections_js_1 = require("./connections.js");
const coordinators_js_1 = require("./coordinators.js");
const errors_js_1 = require("./errors.js");
const failure_js_1 = require("./failure.js");
const fate_js_1 = require("./fate.js");
const outcome_js_1 = require("./outcome.js");
const own_branch_js_1 = require("./own-branch.js");
const scope_js_1 = require("./scope.js");
const time_js_1 = require("./time.js");
const transaction_js_1 = require("./transaction.js");
const messages_js_1 = require("./wire/messages.js");
/** @internal */
exports.BEGIN_OPTIONS = {
    label: 'string', clientKey: 'string', timeoutMs: 'any', signal: 'object', protocol: 'string', connections: 'object',
    traceparent: 'any',
};
const NAME_BYTES_MAX = 128;
const TIMEOUT_MAX_MS = 3_600_000;
const TRACEPARENT = 'traceparent';
function check({ label, clientKey, timeoutMs = 0, protocol = '2pc', connections = {} }) {
    (0, connections_js_1.checkConnections)(connections);
    for (const [name, text = ''] of Object.entries({ label, clientKey })) {
        const bytes = Buffer.byteLength(text);
        if (bytes > NAME_BYTES_MAX)
            throw (0, errors_js_1.invalid)(`${name} has ${bytes} bytes: at most ${NAME_BYTES_MAX} are allowed`);
    }
    if (!(timeoutMs >= 0 && timeoutMs <= TIMEOUT_MAX_MS)) {
        throw (0, errors_js_1.invalid)(`timeoutMs is ${timeoutMs}: pass milliseconds, at most 3600000 (1 h), or omit it for 60 s`);
    }
    if (!['2pc', '3pc'].includes(protocol)) {
        throw (0, errors_js_1.invalid)(`protocol is ${JSON.stringify(protocol)}: pass '2pc' or '3pc'`);
    }
    if (protocol === '3pc' && Object.keys(connections).length > 0) {
        throw (0, errors_js_1.invalid)("protocol '3pc' does not support the option connections: use tx.execute, or '2pc'");
    }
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
// gRPC refuses to send what can't be one; the coordinator ignores what is none.
const traceOf = ({ traceparent = '' }) => /^[!-~]{1,256}$/.test(traceparent) ? new Map([[TRACEPARENT, traceparent]]) : undefined;
/** Begins it; a key whose transaction is alive is waited for. */
async function call(links, options, held, headers) {
    const { label, clientKey, timeoutMs, signal, protocol } = options;
    const { coordinators, reports, attendance } = links;
    const giveUp = new time_js_1.Deadline(links.beginForMs);
    for (;;) {
        // With several groups it is not known which of them receives the call.
        const finished = coordinators.severalGroups ? [] : reports.take();
        const { reply, endpoint, failure } = await coordinators.call(messages_js_1.Begin, {
            client: attendance.client, label, clientKey, timeoutMs: timeoutMs && Math.ceil(timeoutMs), finished,
            protocol: protocol === '3pc' ? 'THREE_PHASE' : 'UNSPECIFIED',
            branches: [...held].map(([resource, one]) => ({ resource, appHeld: (0, own_branch_js_1.describe)(one, 'APP') })),
        }, { giveUp, mayRepeat: failure_js_1.mayBeginAgain, signal, headers, group: coordinators_js_1.ANY_GROUP });
        if (reply) {
            coordinators.noteBegun(reply, endpoint);
            attendance.attend(endpoint);
            return reply;
        }
        reports.add(finished);
        const { gtrid, reason } = failure;
        if (reason !== 'KEY_IN_USE' || !gtrid || giveUp.left === 0)
            throw beginError(failure, clientKey);
        const waited = await coordinators.call(messages_js_1.Get, { gtrid }, {
            giveUp, signal, settled: ({ transaction }) => (0, outcome_js_1.wordOf)(transaction?.outcome ?? 'UNKNOWN') !== 'UNKNOWN'
        });
        // Get is denied at once if the transaction belongs to another service.
        if (waited.failure || giveUp.left === 0)
            throw beginError(failure, clientKey);
    }
}
function beginError(failure, clientKey = '') {
    const { message, gtrid, reason } = failure;
    if (reason === 'KEY_IN_USE') {
        return new errors_js_1.AssentError('KEY_IN_USE', `client key ${JSON.stringify(clientKey)} belongs to transaction ${gtrid}, ` +
            'which is still active: retry once client.outcomeOf(error.gtrid) reports its outcome', { gtrid, retryable: true });
    }
    const code = (0, failure_js_1.isDenied)(failure) ? 'ACCESS_DENIED' : reason === 'UNKNOWN_RESOURCE' ? 'UNKNOWN_RESOURCE' :
        failure.code === grpc_js_1.status.RESOURCE_EXHAUSTED ? 'LIMIT' : (0, failure_js_1.mayBeginAgain)(failure) ? 'UNAVAILABLE' : 'INVALID_ARGUMENT';
    return new errors_js_1.AssentError(code, `${message}. No transaction was begun`, { retryable: (0, failure_js_1.mayBeginAgain)(failure) });
}
async function begin(links, options) {
    check(options);
    const request = (0, scope_js_1.findScope)(({ fate, servesRequest }) => servesRequest && !fate.ended);
    if (request)
        throw (0, scope_js_1.nestedTransaction)(request);
    const { connections = {}, signal, protocol } = options;
    signal?.throwIfAborted();
    const held = await takeAll(connections, signal);
    const trace = traceOf(options);
    let reply;
    try {
        reply = await call(links, options, held, trace);
    }
    catch (error) {
        for (const one of held.values())
            one.release();
        throw error instanceof time_js_1.Interrupted ? error.reason : error;
    }
    const committed = reply.outcome === 'COMMITTED';
    const fate = new fate_js_1.Fate(reply.gtrid, reply.token, new time_js_1.Deadline(reply.remainingMs), committed ? 'committed-before' : 'begun', signal);
    fate.traceparent = trace?.get(TRACEPARENT) ?? '';
    const own = new own_branch_js_1.OwnBranches();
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
        protocol === '3pc' && reply.protocol !== 'THREE_PHASE' ?
            "protocol is '3pc', but the coordinator is too old for it: upgrade the coordinator, or use '2pc'" : undefined;
    const failure = problem ? { error: (0, errors_js_1.invalid)(problem) } : await own.begin();
    for (const branch of registered)
        transaction.enlistments.add(branch);
    if (!failure)
        return transaction;
    const error = await transaction.giveUp(failure.error);
    await transaction.close();
    throw error;
}

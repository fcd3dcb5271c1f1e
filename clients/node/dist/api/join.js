"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.join = join;
// Runs a function as a join: work in a caller's transaction that counts whole or not at all.
const node_path_1 = require("node:path");
const node_v8_1 = require("node:v8");
const connections_js_1 = require("../branch/connections.js");
const own_branches_js_1 = require("../branch/own-branches.js");
const begin_js_1 = require("../transaction/begin.js");
const join_calls_js_1 = require("../transaction/join-calls.js");
const state_js_1 = require("../transaction/state.js");
const transaction_js_1 = require("../transaction/transaction.js");
const agents_js_1 = require("../transport/agents.js");
const context_js_1 = require("../values/context.js");
const errors_js_1 = require("../values/errors.js");
const options_js_1 = require("../values/options.js");
const scope_js_1 = require("../values/scope.js");
const stored_result_js_1 = require("../values/stored-result.js");
const time_js_1 = require("../values/time.js");
const OPTIONS = { connections: 'object', signal: 'object', key: 'string', fingerprint: 'string', label: 'string' };
const RESULT_BYTES_MAX = 1 << 20;
function store(value) {
    try {
        const result = (0, stored_result_js_1.serializeResult)(value);
        return result.length <= RESULT_BYTES_MAX ? { result } : { resultDropped: true };
    }
    catch {
        return { resultDropped: true };
    }
}
function restore({ result }, gtrid, key = '') {
    try {
        return (0, node_v8_1.deserialize)(result); // A dropped result is empty, which fails here.
    }
    catch {
        throw new errors_js_1.AssentError('ALREADY_JOINED', `the join with key ${JSON.stringify(key)} has already finished ` +
            'successfully, but its result was not stored: return plain data, at most 1 MiB per transaction', { gtrid });
    }
}
/** In the test mode, a join commits by itself. */
async function runAlone(links, work, options) {
    const tx = await (0, begin_js_1.begin)(links, options);
    try {
        await tx.promote();
        const result = await tx.runFunction(work);
        await tx.commit();
        return result;
    }
    catch (error) {
        throw await tx.giveUp(error);
    }
    finally {
        await tx.close();
    }
}
async function runJoin(links, task, context, work, options) {
    if (typeof work !== 'function')
        throw (0, errors_js_1.invalid)('misplaced argument: write client.join(context, work, options)');
    (0, options_js_1.checkOptions)('join', options, OPTIONS);
    const { connections, signal, key, fingerprint, label = (0, node_path_1.basename)(process.argv[1] ?? 'node').slice(0, 40) } = options;
    (0, connections_js_1.checkConnections)(connections);
    if (key === '')
        throw (0, errors_js_1.invalid)('the idempotency key is empty: pass a key that identifies the request, or none');
    const { gtrid, remainingMs, token } = (0, context_js_1.readContext)(context);
    if (links.testMode)
        return (0, scope_js_1.outside)(() => runAlone(links, work, { connections, signal }));
    const state = new state_js_1.State(gtrid, token, new time_js_1.Deadline(remainingMs), 'joined', signal);
    const calls = new join_calls_js_1.JoinCalls(state, links);
    const started = await calls.start({ key: key ?? '', fingerprint, label }).catch((error) => {
        state.forgetSignal();
        return (0, time_js_1.rethrowInterrupted)(error);
    });
    if (started?.alreadyFinished) {
        state.forgetSignal();
        return restore(started, gtrid, key);
    }
    // The header may be old by the time a retry arrives.
    if (started?.remainingMs)
        state.deadline = new time_js_1.Deadline(Math.min(started.remainingMs, state.deadline.left));
    task.deadline = new time_js_1.Deadline(state.deadline.left + agents_js_1.DEADLINE_SLACK_MS);
    const tx = new transaction_js_1.Transaction(state, links, new own_branches_js_1.OwnBranches(), started && calls);
    try {
        for (const [resource, source] of Object.entries(connections ?? {}))
            await tx.enlist(resource, source);
        const result = await tx.runFunction(work);
        await tx.leave(key ? store(result) : {});
        return result;
    }
    catch (error) {
        throw await tx.giveUp(error);
    }
    finally {
        await tx.close();
    }
}
async function join(links, context, work, options) {
    links.activity.admit();
    return links.activity.run(Infinity, (task) => runJoin(links, task, context, work, options));
}

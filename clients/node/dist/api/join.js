"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.join = join;
// Runs a function as a join: work in a caller's transaction that commits completely or not at all.
const node_crypto_1 = require("node:crypto");
const node_path_1 = require("node:path");
const connections_js_1 = require("../branch/connections.js");
const local_sql_js_1 = require("../branch/local-sql.js");
const own_branches_js_1 = require("../branch/own-branches.js");
const join_calls_js_1 = require("../transaction/join-calls.js");
const parked_call_js_1 = require("../transaction/parking/parked-call.js");
const parkings_js_1 = require("../transaction/parking/parkings.js");
const state_js_1 = require("../transaction/state.js");
const transaction_js_1 = require("../transaction/transaction.js");
const agents_js_1 = require("../transport/agents.js");
const context_js_1 = require("../values/context.js");
const errors_js_1 = require("../values/errors.js");
const options_js_1 = require("../values/options.js");
const receipts_js_1 = require("../values/receipts.js");
const stored_result_js_1 = require("../values/stored-result.js");
const time_js_1 = require("../values/time.js");
const warnings_js_1 = require("../values/warnings.js");
const join_origin_js_1 = require("./join-origin.js");
const test_join_js_1 = require("./test-join.js");
const OPTIONS = {
    connections: 'object', signal: 'object', key: 'string', fingerprint: 'string', label: 'string', call: 'any',
    onReceipt: 'function',
};
const RESOURCES_MAX = 64;
const RESULT_BYTES_MAX = 1 << 20;
function store(value, origin) {
    try {
        const result = (0, stored_result_js_1.serializeResult)(value, origin);
        return result.length <= RESULT_BYTES_MAX ? { result } : { resultDropped: true };
    }
    catch {
        return { resultDropped: true };
    }
}
function restore({ result }, gtrid, key = '') {
    try {
        return (0, stored_result_js_1.deserializeResult)(result); // A dropped result is empty, which fails here.
    }
    catch {
        throw new errors_js_1.AssentError('ALREADY_JOINED', `the join with key ${JSON.stringify(key)} has already finished ` +
            'successfully, but its result was not stored: return plain data, at most 1 MiB per transaction', { gtrid });
    }
}
/** Without safeguards there is none, because it would differ from the empty fingerprint of a replica of 0.4.0. */
function defaultFingerprint({ safeguards }, label, handler) {
    if (!safeguards.on)
        return undefined;
    return (0, node_crypto_1.createHash)('sha256').update(JSON.stringify([label, String(handler)])).digest('hex');
}
function resourcesOf({ attached }, { connections = {} }, { resources = [] }) {
    const all = new Set([...attached, ...Object.keys(connections), ...resources]);
    return all.size > RESOURCES_MAX ? [] : [...all].filter(local_sql_js_1.isResourceName).sort();
}
/** One request of a caller, from StartJoin to its receipt. */
class Join {
    links;
    work;
    options;
    style;
    #state;
    #calls;
    #parked;
    constructor(links, context, work, options, style) {
        this.links = links;
        this.work = work;
        this.options = options;
        this.style = style;
        const { gtrid, remainingMs, token } = context;
        this.#state = new state_js_1.State(gtrid, token, new time_js_1.Deadline(remainingMs), 'joined', options.signal);
        this.#calls = new join_calls_js_1.JoinCalls(this.#state, links, options.call !== undefined);
        const parkings = style.parks && links.safeguards.on ? parkings_js_1.Parkings.of(links) : undefined;
        this.#parked = parkings && new parked_call_js_1.ParkedCall(this.#state, parkings.find(context), parkings);
    }
    async run(task) {
        const state = this.#state;
        let started;
        try {
            started = await this.#start();
            state.checksAccounts = started?.resumable === true;
            if (this.#parked && !started?.resumable) {
                throw await this.#abort(new errors_js_1.AssentError('UNSUPPORTED', 'the coordinator is too old to let a service keep its ' +
                    'sessions between calls: upgrade it, or turn the safeguards off', { gtrid: state.gtrid }));
            }
            if (started?.alreadyFinished) {
                const { value, note } = restore(started, state.gtrid, this.options.key);
                this.#checkIsRetry(note);
                this.#calls.receipt = { join: started.firstJoinId, undone: false, effects: started.effects };
                return value;
            }
            // The header may be old by the time a retry arrives.
            if (started?.remainingMs)
                state.deadline = new time_js_1.Deadline(Math.min(started.remainingMs, state.deadline.left));
            task.deadline = new time_js_1.Deadline(state.deadline.left + agents_js_1.DEADLINE_SLACK_MS);
            if (!started?.holder)
                return await this.#work(started);
        }
        finally {
            state.forgetSignal();
            this.#parked?.close();
            if (state.checksAccounts)
                issueReceipt(this.options, this.#calls.receipt);
        }
        return this.#passOn(started.holder);
    }
    #start() {
        const { links, options, style } = this;
        const { key = '', call, label = (0, node_path_1.basename)(process.argv[1] ?? 'node').slice(0, 40) } = options;
        const resources = resourcesOf(links, options, style);
        const fingerprint = options.fingerprint ?? (key && defaultFingerprint(links, label, style.handler ?? this.work));
        const { server, process: processId } = links.worker;
        const parking = this.#parked && { id: this.#parked.parking.id, server, process: processId };
        return this.#calls.start({ key, fingerprint, label, service: links.service, resources, callId: call, parking })
            .catch(time_js_1.rethrowInterrupted);
    }
    #origin(host) { return (0, join_origin_js_1.originOf)(this.links, this.style.handler ?? this.work, host); }
    #checkIsRetry(first) {
        const { links, options: { key }, style } = this;
        const origins = (0, join_origin_js_1.compareOrigins)(first, this.#origin(style.host));
        if (origins === 'different') {
            throw new errors_js_1.AssentError('KEY_MISMATCH', `key ${JSON.stringify(key)} was used in this transaction by another ` +
                'service: give each request its own, or give each service a name with ASSENT_SERVICE', { gtrid: this.#state.gtrid });
        }
        if (origins === 'same' || links.service)
            return;
        links.safeguards.warnOnce('a request was taken for a retry because of its idempotency key, which another service ' +
            'may have used: give this one a name, with the option service or ASSENT_SERVICE');
    }
    async #work(started) {
        const { links, options: { connections = {}, key } } = this;
        if (this.#parked && started?.remainingMs)
            this.#parked.parking.state.deadline = new time_js_1.Deadline(started.remainingMs);
        const own = new own_branches_js_1.OwnBranches();
        const tx = new transaction_js_1.Transaction(this.#state, links, own, started && this.#calls, undefined, this.#parked);
        try {
            for (const [resource, source] of Object.entries(connections))
                await tx.enlist(resource, source);
            const result = await tx.runFunction(this.work);
            if (own.all.some(({ readLocks }) => readLocks?.endEarly)) {
                links.safeguards.warnOfJoin('a join has locked rows on MariaDB or MySQL without changing them, and can lose ' +
                    "those locks before its caller's commit");
            }
            // A retry of 0.4.0 may use the address of another replica, but its middleware allowed no scope.
            const host = tx.enlistments.members.size > 0 ? this.style.host : undefined;
            await tx.leave(key ? store(result, this.#origin(host)) : {});
            return result;
        }
        catch (error) {
            throw await tx.giveUp(error);
        }
        finally {
            await tx.close();
        }
    }
    async #passOn(holder) {
        const { gtrid, deadline } = this.#state;
        try {
            if (this.style.passOn)
                return await this.style.passOn(holder, deadline.left);
            throw (0, errors_js_1.invalid)('only the middleware can pass a request on; use client.middleware()');
        }
        catch (error) {
            throw await this.#abort(new errors_js_1.AssentError('ABORTED', 'another worker keeps the sessions of this transaction, and ' +
                `the request could not be passed on to it: ${(0, errors_js_1.messageOf)(error)}`, { gtrid, retryable: !(error instanceof errors_js_1.AssentError), cause: error }));
        }
    }
    async #abort(error) {
        await this.#calls.abort(error);
        return error;
    }
}
function issueReceipt({ call, onReceipt }, receipt) {
    try {
        if (call !== undefined && receipt)
            onReceipt?.((0, receipts_js_1.writeReceipt)(call, receipt));
    }
    catch (error) {
        (0, warnings_js_1.warn)('onReceipt has failed, so the caller gets no receipt', error);
    }
}
function checkJoin(work, options) {
    if (typeof work !== 'function')
        throw (0, errors_js_1.invalid)('misplaced argument: write client.join(context, work, options)');
    (0, options_js_1.checkOptions)('join', options, OPTIONS);
    const { connections, key, call, onReceipt } = options;
    (0, connections_js_1.checkConnections)(connections);
    if (key === '')
        throw (0, errors_js_1.invalid)('the idempotency key is empty: pass a key that identifies the request, or none');
    if (call === undefined)
        return;
    (0, receipts_js_1.checkCallId)(call);
    if (!onReceipt)
        throw (0, errors_js_1.invalid)(`the option call needs onReceipt, which sets the response's header ${receipts_js_1.RECEIPT_HEADER}`);
}
async function join(links, header, work, options, style = {}) {
    links.activity.admit();
    checkJoin(work, options);
    const context = (0, context_js_1.readContext)(header);
    const { connections, signal, call } = options;
    return links.activity.run(Infinity, (task) => {
        if (!links.testMode)
            return new Join(links, context, work, options, style).run(task);
        return (0, test_join_js_1.joinInTestMode)(links, String(header), work, { connections, signal }, {
            parks: style.parks === true, collected: call !== undefined,
            onReceipt: (receipt) => { issueReceipt(options, receipt); },
        });
    });
}

"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.BatchCall = void 0;
// A whole transaction in one call to the coordinator.
const grpc_js_1 = require("@grpc/grpc-js");
const shared_state_js_1 = require("../branch/shared-state.js");
const messages_js_1 = require("../generated/messages.js");
const begin_calls_js_1 = require("../transaction/begin-calls.js");
const begin_options_js_1 = require("../transaction/begin-options.js");
const begin_js_1 = require("../transaction/begin.js");
const coordinators_js_1 = require("../transport/coordinators.js");
const failure_js_1 = require("../transport/failure.js");
const work_failure_js_1 = require("../transport/work-failure.js");
const errors_js_1 = require("../values/errors.js");
const options_js_1 = require("../values/options.js");
const outcome_js_1 = require("../values/outcome.js");
const parameters_js_1 = require("../values/parameters.js");
const protocols_js_1 = require("../values/protocols.js");
const rows_js_1 = require("../values/rows.js");
const time_js_1 = require("../values/time.js");
const OPTIONS = {
    label: 'string', clientKey: 'string', timeoutMs: 'any', protocol: 'string', isolation: 'string', retryForMs: 'any',
    signal: 'object', traceparent: 'any',
};
const FIELDS = { resource: 'any', sql: 'any', parameters: 'any', expect: 'any' };
const isTooLarge = ({ code, message }) => code === grpc_js_1.status.RESOURCE_EXHAUSTED && /larger than max/.test(message);
const hadNoEffect = (failure) => failure.clear || !(0, failure_js_1.mayAskAgain)(failure) || isTooLarge(failure);
async function toMessage({ kinds, dates }, statement) {
    (0, options_js_1.checkOptions)('a statement of batch', statement, FIELDS);
    const { resource, sql, parameters = [], expect } = statement;
    if (typeof resource !== 'string' || typeof sql !== 'string' || !Array.isArray(parameters)) {
        throw (0, errors_js_1.invalid)('a statement of batch: pass resource and sql as strings, and parameters as an array');
    }
    if (expect !== undefined && !(Number.isSafeInteger(expect) && expect >= 0)) {
        throw (0, errors_js_1.invalid)(`a statement of batch: expect is ${expect}; pass a number of rows`);
    }
    const postgres = (0, parameters_js_1.needKind)(parameters) && await kinds.isPostgres(resource, '');
    return { resource, sql, parameters: (0, parameters_js_1.toValues)(parameters, { postgres, dates }), expect };
}
/** Its cause is the error that `tx.execute` would throw. */
function abortOf({ gtrid, failedStatement }, abort) {
    if (failedStatement === undefined)
        return (0, shared_state_js_1.toldAbort)(gtrid, abort);
    const place = { gtrid, resource: abort.resource };
    const cause = abort.reason === 'CLIENT_ROLLBACK' ? new errors_js_1.AssentError('UNEXPECTED_ROW_COUNT', abort.message, place) :
        (0, work_failure_js_1.readRefusal)({ ...abort, cause: abort.branchCause, branchDoomed: true }, place).error;
    return Object.assign((0, shared_state_js_1.toldAbort)(gtrid, abort, cause), { failedStatement });
}
class BatchCall {
    links;
    request;
    signal;
    traceparent;
    /** An attempt got no reply, so it may have committed or may still do so. No later refusal or abort disproves that. */
    #lost = false;
    constructor(links, request, signal, traceparent) {
        this.links = links;
        this.request = request;
        this.signal = signal;
        this.traceparent = traceparent;
    }
    static async create(links, statements, options) {
        (0, options_js_1.checkOptions)('batch', options, OPTIONS);
        (0, begin_js_1.checkBegin)(options);
        const { clientKey, label, timeoutMs, protocol, isolation, signal } = options;
        (0, options_js_1.checkIsolation)(isolation);
        if (!(0, options_js_1.isArray)(statements) || statements.length === 0) {
            throw (0, errors_js_1.invalid)('batch: pass an array of one or more {resource, sql, parameters, expect}');
        }
        return new BatchCall(links, {
            statements: await Promise.all(statements.map((statement) => toMessage(links, statement))),
            clientKey, label, isolation, timeoutMs: timeoutMs && Math.ceil(timeoutMs),
            protocol: (0, protocols_js_1.toProtocol)(protocol),
        }, signal, (0, begin_options_js_1.traceparentOf)(options));
    }
    /** One attempt. Undefined: the key had already been committed. */
    async run() {
        this.signal?.throwIfAborted();
        const reply = await this.#send();
        if (reply.alreadyCommitted && !reply.heuristic)
            return undefined;
        const { outcome, abort, why, heuristic } = (0, outcome_js_1.isSettled)(reply) ? (0, outcome_js_1.readReply)(reply) : await this.#commit(reply.gtrid);
        if (heuristic)
            throw (0, errors_js_1.heuristicOutcome)(reply.gtrid);
        if (outcome === 'COMMITTED')
            return reply.results.map((result) => (0, rows_js_1.readResult)(result, this.links.dates));
        throw abort ? abortOf(reply, abort) : this.#unknown(why ?? outcome, reply.gtrid);
    }
    /** The error for the whole call, given that of its last attempt. */
    finalError(error) {
        if (!this.#lost || error instanceof errors_js_1.UnknownOutcomeError || error instanceof errors_js_1.AtomicityViolatedError)
            return error;
        return this.#unknown(`an unanswered attempt may still commit, and its retry failed: ${(0, errors_js_1.messageOf)(error)}`);
    }
    async #send() {
        const { links: { coordinators, beginForMs, commitForMs }, request, signal, traceparent } = this;
        const headers = traceparent ? new Map([['traceparent', traceparent]]) : undefined;
        const waitMs = request.timeoutMs || begin_options_js_1.DEFAULT_TIMEOUT_MS;
        const beginBy = new time_js_1.Deadline(beginForMs);
        let resolveBy;
        const mayRepeat = (failure) => {
            if (!hadNoEffect(failure)) {
                this.#lost = true;
                resolveBy ??= new time_js_1.Deadline(request.clientKey ? commitForMs : 0);
            }
            const transient = !hadNoEffect(failure) || failure.reason === 'KEY_IN_USE' || (0, failure_js_1.mayBeginAgain)(failure);
            return transient && !isTooLarge(failure) && (resolveBy ?? beginBy).left > 0;
        };
        const { reply, endpoint, failure } = await coordinators.call(messages_js_1.Batch, request, { giveUp: new time_js_1.Deadline(Infinity), waitMs, mayRepeat, signal, headers, group: coordinators_js_1.ANY_GROUP })
            .catch((error) => { throw this.#unknown((0, errors_js_1.messageOf)(error)); });
        if (reply) {
            coordinators.noteBegun(reply, endpoint);
            return reply;
        }
        if (resolveBy)
            throw this.#unknown(failure.message, failure.gtrid);
        if (isTooLarge(failure))
            throw new errors_js_1.AssentError('LIMIT', `${failure.message}: use client.transaction`);
        if (failure.code !== grpc_js_1.status.UNIMPLEMENTED)
            throw (0, begin_calls_js_1.beginError)(failure, request.clientKey);
        throw new errors_js_1.AssentError('UNSUPPORTED', 'the coordinator is too old for client.batch: upgrade it, or use ' +
            'client.run with tx.execute. No transaction was begun');
    }
    /** All statements have succeeded, and then the leader has changed. */
    #commit(gtrid) {
        const { links: { coordinators, commitForMs }, signal } = this;
        return coordinators.call(messages_js_1.Commit, { gtrid }, { giveUp: new time_js_1.Deadline(commitForMs), settled: outcome_js_1.isSettled, signal }).then(({ reply, failure }) => reply ? (0, outcome_js_1.readReply)(reply) : (0, outcome_js_1.unknownBecause)(failure.message), (error) => (0, outcome_js_1.unknownBecause)((0, errors_js_1.messageOf)(error)));
    }
    #unknown(why, gtrid = '') {
        const advice = this.request.clientKey ? 'Repeat it with the same clientKey' :
            `Do not repeat it; ${gtrid ? 'call client.outcomeOf(error.gtrid, {waitMs: 60000})' : 'check the data'}`;
        return new errors_js_1.UnknownOutcomeError(`the outcome of the batch is not known: ${why}. ${advice}`, gtrid, this.signal?.reason);
    }
}
exports.BatchCall = BatchCall;

"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.JoinCalls = exports.continues = void 0;
// The calls of a join. The coordinator commits a transaction only if all its started joins have finished.
const node_crypto_1 = require("node:crypto");
const grpc_js_1 = require("@grpc/grpc-js");
const database_errors_js_1 = require("../generated/database-errors.js");
const messages_js_1 = require("../generated/messages.js");
const agents_js_1 = require("../transport/agents.js");
const failure_js_1 = require("../transport/failure.js");
const errors_js_1 = require("../values/errors.js");
const outcome_js_1 = require("../values/outcome.js");
const patch_js_1 = require("../values/patch.js");
const time_js_1 = require("../values/time.js");
const warnings_js_1 = require("../values/warnings.js");
const AWAIT_MS = 10_000;
const RELEASE_FOR_MS = 5000;
const ABORT_FOR_MS = 5000;
const warned = new WeakSet();
const mayRepeat = (failure) => (0, failure_js_1.mayAskAgain)(failure) && failure.code !== grpc_js_1.status.ALREADY_EXISTS && failure.code !== grpc_js_1.status.NOT_FOUND;
const continues = (reply) => reply !== undefined && reply.outcome !== 'ABORTED' && reply.outcome !== 'EXPIRED';
exports.continues = continues;
class JoinCalls {
    state;
    links;
    collected;
    /** Set once the leader has confirmed that the join has succeeded or was undone, or by `presumeSuccess`. */
    receipt;
    joinId = (0, node_crypto_1.randomUUID)();
    #id;
    /** `collected`: the caller accounts for this join. */
    constructor(state, links, collected = false) {
        this.state = state;
        this.links = links;
        this.collected = collected;
        this.#id = { gtrid: state.gtrid, joinId: this.joinId, token: state.token };
    }
    /** Undefined: the leader is too old to track joins. */
    async start(request) {
        const { state, links } = this;
        const keyWait = new time_js_1.Deadline(links.agents.retryForMs);
        for (const backoff = new time_js_1.Backoff();;) {
            const { reply, failure } = await this.#call(messages_js_1.StartJoin, { ...request, ...this.#id }, links.beginForMs, state.signal);
            if (reply)
                return reply;
            if (failure.code === grpc_js_1.status.UNIMPLEMENTED && !request.key) {
                if (!warned.has(links))
                    (0, warnings_js_1.warn)('the coordinator does not track joins, so a partial join can commit: upgrade it');
                warned.add(links);
                return undefined;
            }
            if (failure.reason !== 'KEY_IN_USE' || keyWait.left === 0)
                throw await this.#startError(failure);
            await (0, time_js_1.sleep)(Math.min(backoff.next(failure.retryDelayMs), keyWait.left), state.signal);
        }
    }
    async finish(request) {
        const account = this.state.calls.account.toMessage();
        const answer = await this.#call(messages_js_1.FinishJoin, { ...request, ...this.#id, account }, this.links.commitForMs);
        if ((0, exports.continues)(answer.reply)) {
            this.receipt = { join: this.joinId, undone: false, effects: answer.reply.effects || !request.noEffects };
        }
        return answer;
    }
    /** For a join with effects whose FinishJoin is in flight. */
    presumeSuccess() { this.receipt = { join: this.joinId, undone: false, effects: true }; }
    /** Reports that all work of the join was rolled back. `parked` is as in FinishJoin. Never rejects. */
    async undo(error, parked) {
        const failure = { message: (0, errors_js_1.messageOf)(error).slice(0, 1024), undone: true };
        const account = this.state.calls.account.toMessage(true);
        const answer = await this.#call(messages_js_1.FinishJoin, { ...this.#id, failure, parked, account }, this.links.commitForMs)
            .catch(patch_js_1.ignore);
        if ((0, exports.continues)(answer?.reply))
            this.receipt = { join: this.joinId, undone: true, effects: false };
    }
    /** Aborts the transaction. Never rejects, not even if the client was closed. */
    async abort(error, forMs = ABORT_FOR_MS) {
        const known = error instanceof errors_js_1.AssentError ? error : undefined;
        try {
            const { reply, failure } = await this.#call(messages_js_1.FinishJoin, { ...this.#id, failure: {
                    message: (0, errors_js_1.messageOf)(error).slice(0, 1024), resource: known?.resource,
                    branchCause: known?.branchCause && (0, database_errors_js_1.isRetryable)(known.branchCause) ? known.branchCause :
                        known?.retryable ? 'UNAVAILABLE' : undefined,
                    databaseCode: [known?.errno, known?.sqlState].filter(Boolean).join('/'),
                } }, forMs);
            return reply ? (0, outcome_js_1.readReply)(reply) : (0, outcome_js_1.unknownBecause)(failure.message);
        }
        catch (thrown) {
            return (0, outcome_js_1.unknownBecause)((0, errors_js_1.messageOf)(thrown));
        }
    }
    /** Undefined: the leader has not reported an outcome. Never rejects. */
    async awaitOutcome(signal) {
        const { state: { gtrid, token, deadline }, links: { commitForMs, newer } } = this;
        const answer = await newer.call(messages_js_1.AwaitJoin, { gtrid, token, waitMs: AWAIT_MS }, { giveUp: new time_js_1.Deadline(deadline.left + commitForMs), waitMs: AWAIT_MS, settled: outcome_js_1.isSettled, mayRepeat, signal })
            .catch(patch_js_1.ignore);
        return answer?.reply;
    }
    /** For a parking. Undefined: the leader has sent neither an order nor an outcome in time. Never rejects. */
    async awaitOrder(signal) {
        const { state: { gtrid, token, deadline }, links: { coordinators }, joinId: parkingId } = this;
        const answer = await coordinators.call(messages_js_1.AwaitJoin, { gtrid, token, waitMs: AWAIT_MS, parkingId }, {
            giveUp: new time_js_1.Deadline(deadline.left + agents_js_1.DEADLINE_SLACK_MS), waitMs: AWAIT_MS, mayRepeat, signal,
            settled: (reply) => (0, outcome_js_1.isSettled)(reply) || reply.order !== 'UNSPECIFIED',
        }).catch(patch_js_1.ignore);
        return answer?.reply;
    }
    /** Leaves these branches to the agents. If the call fails, they wait for the grace period. Never rejects. */
    async release(released) {
        await this.#call(messages_js_1.AwaitJoin, { ...this.#id, released }, RELEASE_FOR_MS).catch(patch_js_1.ignore);
    }
    #call(method, request, forMs, signal) {
        return this.links.newer.call(method, request, { giveUp: new time_js_1.Deadline(forMs), mayRepeat, signal });
    }
    async #startError(failure) {
        const { code, reason, message } = failure;
        const { gtrid } = this.state;
        if (code === grpc_js_1.status.UNIMPLEMENTED) {
            return new errors_js_1.AssentError('UNSUPPORTED', 'the coordinator is too old for a join with a key: upgrade it', { gtrid });
        }
        if (reason === 'KEY_IN_USE')
            return new errors_js_1.AssentError('KEY_IN_USE', message, { gtrid, retryable: true });
        if (code === grpc_js_1.status.INVALID_ARGUMENT && /fingerprint|(another|different) request/.test(message)) {
            return new errors_js_1.AssentError('KEY_MISMATCH', message, { gtrid });
        }
        if (reason !== 'NOT_ACTIVE')
            return (0, failure_js_1.toError)(failure, gtrid);
        const { reply } = await this.links.coordinators.call(messages_js_1.Get, { gtrid }, { giveUp: new time_js_1.Deadline(this.links.beginForMs) });
        const abort = reply?.transaction && (0, outcome_js_1.readTransaction)(reply.transaction).abort;
        return abort ? this.state.abortedError(abort) : (0, failure_js_1.toError)(failure, gtrid);
    }
}
exports.JoinCalls = JoinCalls;

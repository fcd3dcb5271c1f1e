"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.Agents = exports.sizeProblem = exports.Agent = exports.DEADLINE_SLACK_MS = void 0;
// Connections to agents, and calls to them that are retried with the same id or sequence number.
const grpc_js_1 = require("@grpc/grpc-js");
const errors_js_1 = require("../values/errors.js");
const time_js_1 = require("../values/time.js");
const timers_js_1 = require("../values/timers.js");
const addresses_js_1 = require("./addresses.js");
const agent_choice_js_1 = require("./agent-choice.js");
const agent_directory_js_1 = require("./agent-directory.js");
const channel_js_1 = require("./channel.js");
const coordinators_js_1 = require("./coordinators.js");
const failure_js_1 = require("./failure.js");
const work_failure_js_1 = require("./work-failure.js");
// The agent aborts a branch at the deadline. Calls wait this much longer, so that they receive its error.
exports.DEADLINE_SLACK_MS = 2000;
// An agent accepts 16 MiB in one message, including the framing.
const REQUEST_BYTES_MAX = (16 << 20) - (64 << 10);
const CONNECT_TIMEOUT_MS = 5000;
const NOT_CONNECTED = (0, failure_js_1.serviceError)(grpc_js_1.status.UNAVAILABLE, 'no connection within the timeout');
class Agent {
    channel;
    retryForMs;
    avoid;
    /** Set while a connection is being made. */
    #connectBy;
    constructor(channel, retryForMs, avoid) {
        this.channel = channel;
        this.retryForMs = retryForMs;
        this.avoid = avoid;
    }
    /** Calls the agent, and retries the identical request after an ambiguous or transient failure. Rejects only with
     * Interrupted. With `hasOthers`, a refusal is returned at once, unless an earlier attempt was ambiguous. */
    async work(method, request, resource, caller, hasOthers = false) {
        const bytes = (0, channel_js_1.encode)(method, request);
        const place = { gtrid: caller.gtrid, resource };
        const tooLarge = (0, exports.sizeProblem)(bytes);
        if (tooLarge)
            return { failed: { error: new errors_js_1.AssentError('LIMIT', `${resource}: ${tooLarge}`, place) } };
        const backoff = new time_js_1.Backoff();
        let unclear = false;
        let giveUp;
        for (;;) {
            let failure;
            try {
                await this.#connect(caller);
                const timeoutMs = caller.deadline.left + exports.DEADLINE_SLACK_MS;
                return { reply: await this.channel.call(method, bytes, { timeoutMs, signal: caller.signal }) };
            }
            catch (error) {
                if (!(0, coordinators_js_1.isServiceError)(error))
                    throw error;
                failure = (0, failure_js_1.toFailure)(error, `${method.name} on ${resource} at agent ${this.channel.endpoint}`);
            }
            const refusal = (0, agent_choice_js_1.refusalOf)(failure);
            if (hasOthers && !unclear && refusal) {
                return { failed: (0, work_failure_js_1.readFailure)(failure, false, 0, place), refused: { refusal, failure } };
            }
            unclear ||= !failure.clear || (hasOthers && (0, failure_js_1.isPassing)(failure));
            if (unclear || failure.code === grpc_js_1.status.ABORTED)
                this.avoid();
            giveUp ??= new time_js_1.Deadline(Math.min(this.retryForMs, caller.deadline.left + exports.DEADLINE_SLACK_MS));
            const pause = backoff.next(failure.retryDelayMs);
            if (!(0, failure_js_1.isPassing)(failure) || pause >= giveUp.left) {
                return { failed: (0, work_failure_js_1.readFailure)(failure, unclear, this.retryForMs, place) };
            }
            await (0, time_js_1.sleep)(pause, caller.signal);
        }
    }
    /** grpc-js has no connect timeout: a call to an unresponsive host would wait until its deadline. */
    async #connect({ deadline, signal }) {
        if (this.channel.isConnecting) {
            this.#connectBy ??= new time_js_1.Deadline(CONNECT_TIMEOUT_MS);
            const dialled = this.channel.dialled(Math.min(this.#connectBy.left, deadline.left + exports.DEADLINE_SLACK_MS));
            if (await (0, time_js_1.finishesWithin)(dialled, Infinity, signal) && !await dialled)
                throw NOT_CONNECTED;
        }
        this.#connectBy = undefined;
    }
}
exports.Agent = Agent;
/** gRPC would report an oversized request only after sending it, when its effect would be unknown. */
const sizeProblem = (bytes) => bytes.length <= REQUEST_BYTES_MAX ? undefined :
    `a request of ${bytes.length} bytes exceeds the limit of ${REQUEST_BYTES_MAX}; send it in parts`;
exports.sizeProblem = sizeProblem;
class Agents {
    tls;
    retryForMs;
    directory;
    #byAddress = new Map();
    #choice;
    constructor(addresses, tls, retryForMs, directory) {
        this.tls = tls;
        this.retryForMs = retryForMs;
        this.directory = directory;
        this.#choice = new agent_choice_js_1.AgentChoice(...(0, addresses_js_1.agentAddresses)(addresses));
    }
    /** Sends a branch's first request to each candidate in turn, until one does not refuse. */
    async first(method, request, resource, caller) {
        const configured = this.#choice.isConfigured(resource);
        const refused = new Map();
        const started = timers_js_1.performance.now();
        let since = -Infinity;
        let giveUp;
        for (const backoff = new time_js_1.Backoff();;) {
            const { addresses, missing } = configured ? { addresses: this.#choice.candidates(resource) } : await this.#learn(resource, since, caller);
            for (const address of addresses) {
                if (refused.has(address))
                    continue;
                const agent = this.#at(address);
                const worked = await agent.work(method, request, resource, caller, !configured || addresses.length > 1);
                if (!worked.failed)
                    this.#choice.prefer(resource, address);
                if (!worked.failed || !worked.refused)
                    return { ...worked, agent };
                refused.set(address, worked.refused);
            }
            if (since === -Infinity) { // A new lookup may name other agents.
                since = started;
                continue;
            }
            const ranked = addresses.flatMap((address) => refused.get(address) ?? []);
            if (missing)
                ranked.push({ refusal: (0, agent_choice_js_1.refusalOf)(missing) ?? agent_choice_js_1.Refusal.UnknownResource, failure: missing });
            const { refusal, failure } = ranked.sort((a, b) => b.refusal - a.refusal)[0];
            giveUp ??= new time_js_1.Deadline(Math.min(this.retryForMs, caller.deadline.left + exports.DEADLINE_SLACK_MS));
            const pause = backoff.next(failure.retryDelayMs);
            if (!(0, agent_choice_js_1.isTransient)(refusal) || pause >= giveUp.left) {
                const message = ranked.map((one) => one.failure.message).join('; ');
                return { failed: (0, work_failure_js_1.readFailure)({ ...failure, message }, false, 0, { gtrid: caller.gtrid, resource }) };
            }
            await (0, time_js_1.sleep)(pause, caller.signal);
            since = timers_js_1.performance.now() - agent_directory_js_1.LOOKUP_INTERVAL_MS;
            for (const [address, one] of refused)
                if (one.refusal !== agent_choice_js_1.Refusal.UnknownResource)
                    refused.delete(address);
        }
    }
    close() {
        this.directory.close();
        for (const { channel } of this.#byAddress.values())
            channel.close();
    }
    async #learn(resource, since, caller) {
        await this.directory.update(since, caller);
        const { addresses, missing } = this.directory.find(resource);
        return { addresses: this.#choice.learn(resource, addresses), missing };
    }
    #at(address) {
        const agent = this.#byAddress.get(address) ?? new Agent(new channel_js_1.Channel(address, this.tls), this.retryForMs, () => {
            this.#choice.avoid(address);
            this.directory.expire();
        });
        this.#byAddress.set(address, agent);
        return agent;
    }
}
exports.Agents = Agents;

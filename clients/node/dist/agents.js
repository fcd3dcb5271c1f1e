"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.Agents = exports.sizeProblem = exports.Agent = exports.DEADLINE_SLACK_MS = void 0;
// The agents beside the databases, and calls to them that are repeated under the same id or number.
const addresses_js_1 = require("./addresses.js");
const channel_js_1 = require("./channel.js");
const coordinators_js_1 = require("./coordinators.js");
const errors_js_1 = require("./errors.js");
const failure_js_1 = require("./failure.js");
const time_js_1 = require("./time.js");
const work_failure_js_1 = require("./work-failure.js");
// The agent ends a branch at the deadline and says so: calls give it time to.
exports.DEADLINE_SLACK_MS = 2000;
// An agent takes 16 MiB in one message, wrapping included.
const REQUEST_BYTES_MAX = (16 << 20) - (64 << 10);
class Agent {
    channel;
    retryForMs;
    constructor(channel, retryForMs) {
        this.channel = channel;
        this.retryForMs = retryForMs;
    }
    /** Calls, and repeats the very same request while the answer is unclear or says to wait. Rejects with
     * Interrupted alone. Unless `patient`, it retries only a request that may have had an effect. */
    async work(method, request, resource, fate, patient = true) {
        const bytes = (0, channel_js_1.encode)(method, request);
        const place = { gtrid: fate.gtrid, resource };
        const tooLarge = (0, exports.sizeProblem)(bytes);
        if (tooLarge)
            return { failed: { error: new errors_js_1.AssentError('LIMIT', `${resource}: ${tooLarge}`, place) } };
        const backoff = new time_js_1.Backoff();
        let unclear = false;
        let giveUp;
        for (;;) {
            let failure;
            try {
                const timeoutMs = fate.deadline.left + exports.DEADLINE_SLACK_MS;
                return { reply: await this.channel.call(method, bytes, { timeoutMs, signal: fate.signal }) };
            }
            catch (error) {
                if (!(0, coordinators_js_1.isServiceError)(error))
                    throw error;
                failure = (0, failure_js_1.toFailure)(error, `${method.name} on ${resource} at agent ${this.channel.endpoint}`);
            }
            unclear ||= !failure.clear;
            giveUp ??= new time_js_1.Deadline(Math.min(this.retryForMs, fate.deadline.left + exports.DEADLINE_SLACK_MS));
            const pause = backoff.next(failure.retryDelayMs);
            if (!(0, failure_js_1.isPassing)(failure) || pause >= giveUp.left || !(patient || unclear)) {
                return { failed: (0, work_failure_js_1.readFailure)(failure, unclear, this.retryForMs, place) };
            }
            await (0, time_js_1.sleep)(pause, fate.signal);
        }
    }
}
exports.Agent = Agent;
/** gRPC would only say so after the sending, and then nobody could tell what was done. */
const sizeProblem = (bytes) => bytes.length <= REQUEST_BYTES_MAX ? undefined :
    `a request of ${bytes.length} bytes exceeds the limit of ${REQUEST_BYTES_MAX}; send it in parts`;
exports.sizeProblem = sizeProblem;
const isList = (addresses) => typeof addresses !== 'object' || Array.isArray(addresses);
class Agents {
    tls;
    retryForMs;
    #byAddress = new Map();
    /** Empty if the agents were given by resource. */
    #list;
    /** The address of each resource's agent, as given or as last found. */
    #serving;
    constructor(addresses, tls, retryForMs) {
        this.tls = tls;
        this.retryForMs = retryForMs;
        this.#list = isList(addresses) ? (0, addresses_js_1.addressList)('agents', addresses) : [];
        this.#serving = new Map(isList(addresses) ? [] : Object.entries(addresses));
        for (const [name, address] of this.#serving)
            (0, channel_js_1.checkEndpoint)(`agents.${name}`, address);
    }
    /** The agent to try first. Throws if the resource has none. */
    of(resource) {
        const address = this.#serving.get(resource) ?? this.#list[0];
        if (address !== undefined)
            return this.#at(address);
        throw (0, errors_js_1.invalid)(`resource ${resource} has no agent: add it to the option agents of the Client, which ` +
            `has ${[...this.#serving.keys()].join(', ') || 'none'}`);
    }
    /** Sends a branch's first request to the agent that serves its resource. Another agent is tried only if the request
     * has certainly had no effect. */
    async first(method, request, resource, fate) {
        const agents = new Set([this.of(resource), ...this.#list.map((address) => this.#at(address))]);
        const only = agents.size === 1;
        const giveUp = new time_js_1.Deadline(Math.min(this.retryForMs, fate.deadline.left));
        for (const backoff = new time_js_1.Backoff();;) {
            let refused;
            for (const agent of agents) {
                const worked = await agent.work(method, request, resource, fate, only);
                const { failed } = worked;
                if (!failed)
                    this.#serving.set(resource, agent.channel.endpoint);
                if (only || !failed || failed.dooms || !(failed.error.retryable || failed.error.code === 'UNKNOWN_RESOURCE')) {
                    return { ...worked, agent };
                }
                if (!refused?.failed.error.retryable)
                    refused = { agent, failed };
            }
            const pause = backoff.next();
            if (refused && (!refused.failed.error.retryable || pause >= giveUp.left))
                return refused;
            await (0, time_js_1.sleep)(pause, fate.signal);
        }
    }
    close() { for (const { channel } of this.#byAddress.values())
        channel.close(); }
    #at(address) {
        const agent = this.#byAddress.get(address) ?? new Agent(new channel_js_1.Channel(address, this.tls), this.retryForMs);
        this.#byAddress.set(address, agent);
        return agent;
    }
}
exports.Agents = Agents;

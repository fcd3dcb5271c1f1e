"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.AgentDirectory = exports.LOOKUP_INTERVAL_MS = void 0;
// The agents that the coordinators name for each resource.
const grpc_js_1 = require("@grpc/grpc-js");
const messages_js_1 = require("../generated/messages.js");
const time_js_1 = require("../values/time.js");
const timers_js_1 = require("../values/timers.js");
const channel_js_1 = require("./channel.js");
const coordinators_js_1 = require("./coordinators.js");
const failure_js_1 = require("./failure.js");
exports.LOOKUP_INTERVAL_MS = 250;
const LOOKUP_TIMEOUT_MS = 5000;
const unreachable = (message) => ({ code: grpc_js_1.status.UNAVAILABLE, message, clear: true, neverSent: true,
    reason: 'UNSPECIFIED', retryDelayMs: 0, leader: '', gtrid: '' });
class AgentDirectory {
    coordinators;
    fallback;
    #status;
    #failure = unreachable('the coordinators have not answered yet');
    #updatedAt = -Infinity;
    #nextLookup = new time_js_1.Deadline(0);
    #lookup;
    #closed = new AbortController();
    /** `fallback` is tried last, if it may be an agent that is not named by that address. */
    constructor(coordinators, fallback) {
        this.coordinators = coordinators;
        this.fallback = fallback;
    }
    expire() { this.#updatedAt = -Infinity; }
    close() { this.#closed.abort(); }
    /** Asks the transaction's leader, unless a lookup has ended after `since`. Rejects only with Interrupted. */
    async update(since, { gtrid, deadline, signal }) {
        if (this.#updatedAt > since)
            return;
        this.#lookup ??= this.#lookUp((0, coordinators_js_1.groupOf)(gtrid)).finally(() => { this.#lookup = undefined; });
        await (0, time_js_1.finishesWithin)(this.#lookup, deadline.left, signal);
        if (signal.aborted)
            throw new time_js_1.Interrupted(signal.reason);
    }
    async #lookUp(group) {
        const { signal } = this.#closed;
        await (0, time_js_1.sleep)(this.#nextLookup.left, signal);
        const { reply, failure } = await this.coordinators.call(messages_js_1.GetStatus, {}, { giveUp: new time_js_1.Deadline(LOOKUP_TIMEOUT_MS), mayRepeat: failure_js_1.isPassing, group, signal });
        this.#status = reply ?? this.#status;
        this.#failure = failure;
        this.#updatedAt = timers_js_1.performance.now();
        this.#nextLookup = new time_js_1.Deadline(exports.LOOKUP_INTERVAL_MS);
    }
    find(resource) {
        const fallback = this.fallback === undefined ? [] : [this.fallback];
        const { resources = [], catalogIncomplete, readableRecordSet } = this.#status ?? {};
        const entry = resources.find(({ name }) => name === resource);
        const named = entry?.agentAddresses.filter(channel_js_1.isHostAndPort) ?? []; // A Unix socket would bypass TLS.
        if (entry && named.length > 0) {
            const possible = fallback.filter((address) => entry.agents > named.length ||
                named.some((one) => address.endsWith(one.slice(one.lastIndexOf(':')))));
            return { addresses: [...new Set([...named, ...possible])] };
        }
        const later = (why) => ({ addresses: [], missing: unreachable(`resource ${resource}: ${why}`) });
        const unnamed = (addresses, why) => ({ addresses, missing: {
                ...unreachable(`resource ${resource} has no agent: ${why}: add it to the option agents of the Client, or set ` +
                    "the agent's advertise"),
                code: fallback.length > 0 ? grpc_js_1.status.NOT_FOUND : grpc_js_1.status.INVALID_ARGUMENT, reason: 'UNKNOWN_RESOURCE',
                neverSent: false
            } });
        const failure = this.#failure;
        if (failure && (0, failure_js_1.mayAskAgain)(failure))
            return later(`its agents could not be looked up: ${failure.message}`);
        if (failure)
            return unnamed(fallback, failure.message);
        if (entry?.agents)
            return unnamed(fallback, 'the coordinators have no address of its agents');
        if (entry || catalogIncomplete)
            return later('no agent is available for it; see `assentctl status`');
        // Old coordinators may not know a resource while its agents are disconnected.
        return unnamed(readableRecordSet ? [] : fallback, `it is not among the coordinators' resources (${resources.map(({ name }) => name).join(', ') || 'none'})`);
    }
}
exports.AgentDirectory = AgentDirectory;

"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.isServiceError = exports.Coordinators = exports.groupOf = exports.ANY_GROUP = exports.FIRST_GROUP = void 0;
// The coordinator nodes: finds the leader, and retries the calls that are safe to retry.
const grpc_js_1 = require("@grpc/grpc-js");
const errors_js_1 = require("../values/errors.js");
const time_js_1 = require("../values/time.js");
const channel_js_1 = require("./channel.js");
const failure_js_1 = require("./failure.js");
// Bounds the list despite wrong leader hints, or coordinators that restart at new addresses.
const NODES_MAX = 16;
// Long enough for a distant node. A host that is down would otherwise take the full connect timeout.
const DIAL_PATIENCE_MS = 1000;
// The minimum timeout, so that an attempt that starts just before the deadline can still get a reply.
const TRY_MIN_MS = 100;
// A group elects a leader within a second, and many callers wait for it.
const PAUSE_MAX_MS = 100;
// For this long, an unreachable node is tried only after the others.
const AVOID_MS = 10_000;
// Gtrids come in request headers, so the number of their groups must be bounded.
const GROUPS_MAX = 1024;
/** Keeps the named locks, opens snapshots, and is the only group of most clusters. */
exports.FIRST_GROUP = '0000';
/** For Begin, which the leader of any group can serve. */
exports.ANY_GROUP = 'any';
/** The group of a gtrid or a gid. */
const groupOf = (id) => id.split('.')[2] ?? exports.FIRST_GROUP;
exports.groupOf = groupOf;
class Coordinators {
    tls;
    tryTimeoutMs;
    // The configured nodes, then those from leader hints. Of the latter, the oldest is evicted first.
    #nodes = [];
    #configured;
    #oldestNamed = 0;
    /** By group: the node that last served it. */
    #leaders = new Map();
    #avoided = new WeakMap();
    #turn = 0;
    severalGroups = false;
    /** The gtrid of the latest Begin, which names the cluster and its incarnation. */
    lastBegun = '';
    /** Counts the signs that a leader may have been lost, and its transactions with it. */
    disruptions = 0;
    /** A promotion has found no leader, and no call has succeeded since. */
    leaderless = false;
    constructor(endpoints, tls, tryTimeoutMs) {
        this.tls = tls;
        this.tryTimeoutMs = tryTimeoutMs;
        if (endpoints.length === 0 || endpoints.length > NODES_MAX) {
            throw (0, errors_js_1.invalid)(`coordinators has ${endpoints.length} entries: pass 1 to ${NODES_MAX}, host:port each`);
        }
        for (const endpoint of endpoints) {
            (0, channel_js_1.checkEndpoint)('coordinators', endpoint);
            this.#find(endpoint);
        }
        this.#configured = this.#nodes.length;
    }
    /** Retries until the reply is settled, a failure is not retryable, or the deadline expires. In the last two cases it
     * returns the last failure. Makes at least one attempt. Rejects only with Interrupted. */
    async call(method, request, patience) {
        const { giveUp, mayRepeat = failure_js_1.mayAskAgain, settled = () => true, signal, headers, waitMs = 0 } = patience;
        const group = patience.group ?? (0, exports.groupOf)(request.gtrid ?? '');
        const bytes = (0, channel_js_1.encode)(method, request);
        const backoff = new time_js_1.Backoff(PAUSE_MAX_MS);
        const tried = new Set();
        for (let node = this.#first(group);;) {
            if (!this.#nodes.includes(node))
                node = this.#nodes[0];
            const timeoutMs = Math.max(Math.min(this.tryTimeoutMs + waitMs, giveUp.left), TRY_MIN_MS);
            const doing = `${method.name} at coordinator ${node.endpoint}`;
            let failure;
            tried.add(node);
            try {
                if (this.#nodes.length > 1 && !node.isDirect && !await node.dialled(DIAL_PATIENCE_MS))
                    throw NOT_DIALLED;
                const reply = await node.call(method, bytes, { timeoutMs, signal, headers });
                this.#avoided.delete(node);
                this.leaderless = false;
                this.#remember(group, node);
                if (settled(reply))
                    return { reply, endpoint: node.endpoint };
                failure = (0, failure_js_1.toFailure)(NOT_SETTLED, doing);
            }
            catch (error) {
                if (!(0, exports.isServiceError)(error))
                    throw error;
                failure = (0, failure_js_1.toFailure)(error, doing);
                if (!mayRepeat(failure))
                    return { failure };
                const busy = failure.code === grpc_js_1.status.RESOURCE_EXHAUSTED || failure.reason === 'KEY_IN_USE';
                if (!busy)
                    node = this.#next(node, failure, tried);
                this.#remember(group, node);
            }
            if (giveUp.left === 0 || failure.retryDelayMs > giveUp.left)
                return { failure };
            // An untried node is called immediately. After all have been tried, back off.
            if (!tried.has(node) && tried.size < NODES_MAX)
                continue;
            tried.clear();
            await (0, time_js_1.sleep)(Math.min(backoff.next(failure.retryDelayMs), giveUp.left), signal);
        }
    }
    noteBegun({ gtrid, groups }, endpoint) {
        this.severalGroups = groups > 1;
        this.lastBegun = gtrid;
        const node = this.#find(endpoint);
        if (node)
            this.#remember((0, exports.groupOf)(gtrid), node);
    }
    /** The groups that this client has called. */
    get groups() { return [...this.#leaders.keys()]; }
    close() { for (const node of this.#nodes)
        node.close(); }
    #remember(group, node) {
        if (group === exports.ANY_GROUP && this.severalGroups)
            return;
        if (this.#leaders.size > GROUPS_MAX)
            this.#leaders.clear();
        this.#leaders.set(group === exports.ANY_GROUP ? exports.FIRST_GROUP : group, node);
    }
    /** With several groups, transactions begin at all nodes in turn, so that every leader has work. */
    #first(group) {
        const spread = group === exports.ANY_GROUP && this.severalGroups ? this.#nodes.filter((one) => this.#reachable(one)) : [];
        if (spread.length > 0)
            return spread[this.#turn++ % spread.length];
        return this.#leaders.get(group) ?? this.#leaders.get(exports.FIRST_GROUP) ?? this.#nodes[0];
    }
    /** Prefers the leader that the node named, but tries every node once per round: behind NAT, the leader is
     * reachable only at its configured address. */
    #next(node, failure, tried) {
        if (failure.reason === 'UNSPECIFIED')
            this.#avoided.set(node, new time_js_1.Deadline(AVOID_MS));
        if (!this.severalGroups || !failure.leader)
            ++this.disruptions;
        const named = /^[^\s/]+:\d+$/.test(failure.leader) ? this.#find(failure.leader) : undefined;
        const after = this.#nodes.indexOf(node) + 1;
        const order = [...named ? [named] : [], ...this.#nodes.slice(after), ...this.#nodes.slice(0, after)];
        const untried = order.filter((one) => !tried.has(one));
        const candidates = untried.length > 0 ? untried : order;
        return candidates.find((one) => this.#reachable(one)) ?? candidates[0] ?? node;
    }
    #reachable(node) { return !this.#avoided.get(node)?.left; }
    #find(endpoint) {
        const known = this.#nodes.find((node) => node.endpoint === endpoint);
        if (known || this.#configured === NODES_MAX)
            return known;
        const place = this.#nodes.length < NODES_MAX ? this.#nodes.length :
            this.#configured + this.#oldestNamed++ % (NODES_MAX - this.#configured);
        this.#nodes[place]?.close();
        return this.#nodes[place] = new channel_js_1.Channel(endpoint, this.tls, () => { ++this.disruptions; });
    }
}
exports.Coordinators = Coordinators;
const NOT_DIALLED = (0, failure_js_1.serviceError)(grpc_js_1.status.UNAVAILABLE, `no connection within ${DIAL_PATIENCE_MS} ms`);
const NOT_SETTLED = (0, failure_js_1.serviceError)(grpc_js_1.status.UNAVAILABLE, 'the outcome is not known yet; retry the call');
const isServiceError = (error) => typeof error === 'object' && error !== null && 'details' in error && 'code' in error;
exports.isServiceError = isServiceError;

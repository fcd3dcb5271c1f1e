"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.BeginPlan = void 0;
// The parameters of a transaction's Begin call.
const connections_js_1 = require("../branch/connections.js");
const protocols_js_1 = require("../values/protocols.js");
const begin_options_js_1 = require("./begin-options.js");
class BeginPlan {
    links;
    options;
    held;
    snapshotOf;
    /** `held`: the connections to register, by resource. `snapshotOf`: the resources, if it is a snapshot. */
    constructor(links, options, held, snapshotOf) {
        this.links = links;
        this.options = options;
        this.held = held;
        this.snapshotOf = snapshotOf;
    }
    get isolation() {
        return this.snapshotOf ? 'SNAPSHOT' : this.options.isolation ? 'SERIALIZABLE' : 'UNSPECIFIED';
    }
    get traceparent() { return (0, begin_options_js_1.traceparentOf)(this.options); }
    /** Equal for plans whose transactions are interchangeable. Undefined: it needs a Begin of its own. */
    get kind() {
        const { clientKey, label, timeoutMs, protocol } = this.options;
        if (clientKey || this.traceparent || this.snapshotOf)
            return undefined;
        const parts = [label, timeoutMs && Math.ceil(timeoutMs), protocol, this.onePhase, this.isolation];
        for (const [resource, { session }] of this.held)
            parts.push(resource, session.id, session.mark || session.since);
        return JSON.stringify(parts);
    }
    request(offer) {
        const { label, clientKey, timeoutMs, protocol } = this.options;
        return {
            client: this.links.attendance.client, label, clientKey, timeoutMs: timeoutMs && Math.ceil(timeoutMs),
            protocol: (0, protocols_js_1.toProtocol)(protocol), onePhase: this.onePhase, isolation: this.isolation, service: this.links.service,
            branches: this.snapshotOf?.map((resource) => ({ resource })) ??
                [...this.held].map(([resource, held]) => ({ resource, appHeld: offer.addTo(this.describe(resource, held), resource) })),
        };
    }
    describe(resource, { session }) {
        return session.describeVoter(this.links.coordinators.lastBegun, resource);
    }
    /** Whether the connection comes from an attached source or a framework instance. */
    isIntegrated({ pool, source }) {
        return pool !== undefined && (pool.attachments.has(this.links) || (0, connections_js_1.isFramework)(source, pool));
    }
    allowsOnePhase(held) {
        const { clientKey, onePhase, isolation } = this.options;
        if (isolation)
            return false; // Only the statements of PREPARE order the commit.
        return !clientKey && held.driver.family === 'pg' && (onePhase ?? this.links.onePhase ?? this.isIntegrated(held));
    }
    get onePhase() { return [...this.held.values()].some((held) => this.allowsOnePhase(held)); }
}
exports.BeginPlan = BeginPlan;

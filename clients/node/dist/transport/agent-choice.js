"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.AgentChoice = exports.refusalOf = exports.isTransient = exports.Refusal = void 0;
// The choice among a resource's agents (docs/guides/client-grpc.md, "Choosing an agent").
const grpc_js_1 = require("@grpc/grpc-js");
/** A failure of a branch's first call that ran no work, so another agent may get the request. The highest is
 * reported. */
var Refusal;
(function (Refusal) {
    Refusal[Refusal["UnknownResource"] = 1] = "UnknownResource";
    Refusal[Refusal["Misconfigured"] = 2] = "Misconfigured";
    Refusal[Refusal["NotHolder"] = 3] = "NotHolder";
    Refusal[Refusal["NeverSent"] = 4] = "NeverSent";
    Refusal[Refusal["Unavailable"] = 5] = "Unavailable";
    Refusal[Refusal["Busy"] = 6] = "Busy";
})(Refusal || (exports.Refusal = Refusal = {}));
const isTransient = (refusal) => refusal >= Refusal.NeverSent;
exports.isTransient = isTransient;
// UNAVAILABLE without a reason is not a refusal: a stopping agent returns it for running work too.
const REFUSALS = {
    [grpc_js_1.status.NOT_FOUND]: { UNKNOWN_RESOURCE: Refusal.UnknownResource, BRANCH_LOST: Refusal.NotHolder },
    [grpc_js_1.status.FAILED_PRECONDITION]: { DATABASE: Refusal.Misconfigured },
    [grpc_js_1.status.UNAVAILABLE]: { DATABASE: Refusal.Unavailable, NOT_LEADER: Refusal.Unavailable },
    [grpc_js_1.status.RESOURCE_EXHAUSTED]: { LIMIT: Refusal.Busy },
};
const refusalOf = ({ code, reason, neverSent }) => neverSent ? Refusal.NeverSent : REFUSALS[code]?.[reason];
exports.refusalOf = refusalOf;
/** The order in which to try agents, by address. */
class AgentChoice {
    #byResource;
    #configured;
    #default;
    constructor(byResource, others) {
        this.#byResource = byResource;
        this.#configured = new Set(byResource.keys());
        this.#default = others;
    }
    isConfigured(resource) { return this.#default.length > 0 || this.#configured.has(resource); }
    /** Returns the candidates. Their order is kept while the agents are the same. */
    learn(resource, agents) {
        const order = this.candidates(resource);
        if (order.length === agents.length && agents.every((one) => order.includes(one)))
            return order;
        this.#byResource.set(resource, agents);
        return agents;
    }
    candidates(resource) { return this.#byResource.get(resource) ?? this.#default; }
    prefer(resource, agent) {
        this.#byResource.set(resource, [agent, ...this.candidates(resource).filter((one) => one !== agent)]);
    }
    /** Makes it the last choice for every resource. */
    avoid(agent) {
        const demote = (order) => order.includes(agent) ? [...order.filter((one) => one !== agent), agent] : order;
        this.#default = demote(this.#default);
        for (const [resource, order] of this.#byResource)
            this.#byResource.set(resource, demote(order));
    }
}
exports.AgentChoice = AgentChoice;

"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.NewerCalls = void 0;
// The calls that older coordinators do not implement.
const grpc_js_1 = require("@grpc/grpc-js");
const messages_js_1 = require("../generated/messages.js");
const time_js_1 = require("../values/time.js");
const coordinators_js_1 = require("./coordinators.js");
// A leader may be upgraded at any time.
const OUTDATED_MS = 10_000;
class NewerCalls {
    coordinators;
    /** By group. */
    #outdated = new Map();
    constructor(coordinators) {
        this.coordinators = coordinators;
    }
    /** Whether the transaction's leader has recently lacked such a call. */
    isOutdated(gtrid) { return Boolean(this.#outdated.get((0, coordinators_js_1.groupOf)(gtrid))?.left); }
    noteOutdated(gtrid) { this.#outdated.set((0, coordinators_js_1.groupOf)(gtrid), new time_js_1.Deadline(OUTDATED_MS)); }
    /** As `Coordinators.call`. An UNIMPLEMENTED failure comes from the leader. */
    async call(method, request, patience) {
        const { coordinators } = this;
        const { gtrid } = request;
        const first = await coordinators.call(method, request, patience);
        if (first.failure?.code !== grpc_js_1.status.UNIMPLEMENTED)
            return first;
        // An old follower rejects the call without naming the leader. Get finds it.
        const { failure } = await coordinators.call(messages_js_1.Get, { gtrid }, { ...patience, settled: undefined });
        if (failure)
            return { failure };
        const second = await coordinators.call(method, request, patience);
        if (second.failure?.code === grpc_js_1.status.UNIMPLEMENTED)
            this.noteOutdated(gtrid);
        return second;
    }
}
exports.NewerCalls = NewerCalls;

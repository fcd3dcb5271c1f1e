"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.CallAccount = exports.CollectedCall = exports.CALLS_MAX = void 0;
// A caller's record of its collected calls (docs/internals/resumed-joins.md, Receipts).
const node_crypto_1 = require("node:crypto");
const time_js_1 = require("../values/time.js");
/** The coordinator's limit for each list of an account. */
exports.CALLS_MAX = 10_000;
class CollectedCall {
    host;
    levels;
    id = (0, node_crypto_1.randomUUID)();
    began = (0, time_js_1.tick)();
    /** Unset: the application has no reply with a receipt. */
    receipt;
    /** Set if a reply has arrived. */
    status;
    acknowledged = false;
    /** A digest of the idempotency key, the method, the URL and the body, if all are known. */
    request;
    /** `levels`: the nested scopes that enclose it. */
    constructor(host, levels) {
        this.host = host;
        this.levels = levels;
    }
    get succeeded() { return this.receipt?.undone === false; }
}
exports.CollectedCall = CollectedCall;
class CallAccount {
    /** Oldest first. */
    #calls = [];
    get size() { return this.#calls.length; }
    add(call) { this.#calls.push(call); }
    /** The rollback of a nested scope, which began at that time, acknowledges its own calls. */
    acknowledgeSince(time, level) {
        for (let index = this.#calls.length - 1; index >= 0; --index) {
            const call = this.#calls[index];
            if (call.began < time)
                return;
            call.acknowledged ||= call.levels.includes(level);
        }
    }
    /** The first failed call that nothing has acknowledged. */
    get ignored() {
        if (this.#calls.length === 0)
            return undefined;
        const retried = new Set(this.#calls.filter(({ succeeded }) => succeeded).map(({ request }) => request));
        return this.#calls.find(({ succeeded, acknowledged, request }) => !succeeded && !acknowledged && !(request && retried.has(request)));
    }
    /** For Commit and FinishJoin, which are sent only if no failure is `ignored`. `undone`: the caller is a join whose
     * own work was rolled back. */
    toMessage(undone = false) {
        if (this.#calls.length === 0)
            return undefined;
        const failed = this.#calls.filter(({ succeeded }) => !succeeded);
        const kept = this.#calls.flatMap(({ succeeded, receipt }) => succeeded && receipt && !undone ? receipt.join : []);
        return {
            receipts: [...new Set(kept)], acknowledged: failed.map(({ id }) => id),
            unanswered: failed.some(({ receipt }) => !receipt),
        };
    }
}
exports.CallAccount = CallAccount;

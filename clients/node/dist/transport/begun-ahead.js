"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.BegunAhead = void 0;
const patch_js_1 = require("../values/patch.js");
const scope_js_1 = require("../values/scope.js");
const timers_js_1 = require("../values/timers.js");
const KEPT_MS = 250;
const KINDS_MAX = 1024;
class BegunAhead {
    coordinators;
    discard;
    #kinds = new Map();
    #timer;
    #discarding;
    constructor(coordinators, discard) {
        this.coordinators = coordinators;
        this.discard = discard;
    }
    /** `again`: the latest Commit has begun this transaction in time, or could have. */
    take(name) {
        const kind = this.#kind(name);
        const now = timers_js_1.performance.now();
        const again = now - kind.committed < KEPT_MS;
        const last = kind.waiting.at(-1);
        return { begun: last && this.#usable(last, now) ? kind.waiting.pop() : undefined, again };
    }
    noteCommit(name, sent) { this.#kind(name).committed = sent; }
    keep(name, begun) {
        this.#kind(name).waiting.push(begun);
        this.#sweepLater();
    }
    /** Also waits for the discards that the timer has started. */
    async discardAll() { await this.#sweep(Infinity); }
    #usable({ since, disruptions }, now) {
        return now - since < KEPT_MS && disruptions === this.coordinators.disruptions;
    }
    #kind(name) {
        let kind = this.#kinds.get(name);
        if (kind)
            return kind;
        if (this.#kinds.size >= KINDS_MAX) {
            for (const [idle, { waiting }] of this.#kinds)
                if (waiting.length === 0)
                    this.#kinds.delete(idle);
        }
        this.#kinds.set(name, kind = { committed: -Infinity, waiting: [] });
        return kind;
    }
    #sweepLater() {
        this.#timer ??= (0, scope_js_1.unscoped)(() => (0, timers_js_1.setTimeout)(() => void this.#sweep(timers_js_1.performance.now()), KEPT_MS).unref());
    }
    async #sweep(now) {
        (0, timers_js_1.clearTimeout)(this.#timer);
        this.#timer = undefined;
        const unused = [];
        for (const kind of this.#kinds.values()) {
            for (const begun of kind.waiting.splice(0))
                (this.#usable(begun, now) ? kind.waiting : unused).push(begun);
            if (kind.waiting.length > 0)
                this.#sweepLater();
        }
        // If this fails, they end at their deadlines.
        this.#discarding = Promise.allSettled([this.#discarding, this.discard(unused)]).then(patch_js_1.ignore);
        await this.#discarding;
    }
}
exports.BegunAhead = BegunAhead;

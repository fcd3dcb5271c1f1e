"use strict";
// Every transaction needs a signal, and an AbortController costs a local one a noticeable part of its CPU time.
Object.defineProperty(exports, "__esModule", { value: true });
exports.Stop = void 0;
class Stop {
    aborted = false;
    reason;
    #listeners = [];
    addEventListener(_, listener) { this.#listeners.push(listener); }
    removeEventListener(_, listener) {
        this.#listeners = this.#listeners.filter((one) => one !== listener);
    }
    /** Only the first call counts. */
    abort(reason = AbortSignal.abort().reason) {
        if (this.aborted)
            return;
        this.aborted = true;
        this.reason = reason;
        for (const listener of this.#listeners.splice(0))
            listener();
    }
}
exports.Stop = Stop;

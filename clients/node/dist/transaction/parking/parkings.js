"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.Parkings = void 0;
const time_js_1 = require("../../values/time.js");
const timers_js_1 = require("../../values/timers.js");
const state_js_1 = require("../state.js");
const parking_js_1 = require("./parking.js");
const byClient = new WeakMap();
class Parkings {
    links;
    /** When a parking last began to release its connections. */
    freedAt = 0;
    #open = new Map();
    constructor(links) {
        this.links = links;
    }
    static of(links) {
        const parkings = byClient.get(links) ?? new Parkings(links);
        byClient.set(links, parkings);
        return parkings;
    }
    /** The caller must enter it at once. */
    find({ gtrid, token, remainingMs }) {
        // The leader has not checked the token yet, so a wrong one must not reach the parking of other calls.
        const key = `${gtrid};${token}`;
        const known = this.#open.get(key);
        if (known)
            return known;
        const state = new state_js_1.State(gtrid, token, new time_js_1.Deadline(remainingMs), 'joined', undefined);
        const parking = new parking_js_1.Parking(state, this.links, (hadSessions) => {
            this.#open.delete(key);
            if (hadSessions)
                this.freedAt = timers_js_1.performance.now();
        });
        this.#open.set(key, parking);
        return parking;
    }
}
exports.Parkings = Parkings;

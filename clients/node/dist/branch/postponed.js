"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.Postponed = void 0;
// Statements of this client that are sent with its next ones on the same connection, to save round trips.
const patch_js_1 = require("../values/patch.js");
class Postponed {
    #statements = [];
    #onRows = patch_js_1.ignore;
    get waiting() { return this.#statements.length > 0; }
    /** Each text must be one statement. */
    add(...statements) { this.#statements.push(...statements); }
    /** `flush` passes the rows of the first statement to `onRows`. */
    addFirst(sql, onRows = patch_js_1.ignore) {
        this.#statements.unshift(sql);
        this.#onRows = onRows;
    }
    takeAll() {
        this.#onRows = patch_js_1.ignore;
        return this.#statements.splice(0);
    }
    /** Sends them in texts of at most `perText` statements, and stops at the first error. */
    async flush(perText, send) {
        while (this.waiting) {
            const onRows = this.#onRows;
            this.#onRows = patch_js_1.ignore;
            onRows(await send(this.#statements.splice(0, perText)));
        }
    }
}
exports.Postponed = Postponed;

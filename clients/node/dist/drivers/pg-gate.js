"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.PgGate = void 0;
const timers_js_1 = require("../values/timers.js");
class PgGate {
    #client;
    #own = new WeakSet();
    #announced = new WeakSet();
    #begin;
    constructor(client) {
        this.#client = client;
        client.wrapPulse((pulse) => this.closed ? this.#pulseOwn(pulse) : pulse());
    }
    get closed() { return this.#begin !== undefined; }
    close(begin) { this.#begin = begin; }
    open() {
        if (!this.closed)
            return;
        this.#begin = undefined;
        if (this.#queue.length > 0)
            this.#client.pulse();
    }
    refuseWaiting(error) {
        if (this.closed)
            for (const query of [...this.#queue])
                this.#refuse(query, error());
    }
    /** Runs a statement ahead of those that wait. It avoids `query`, whose wrappers may be waiting for them. */
    pass(sql) {
        const client = this.#client;
        return new Promise((resolve, reject) => {
            const timeoutMs = client.queryTimeoutMs;
            const timer = timeoutMs ? (0, timers_js_1.setTimeout)(() => { reject(new Error('Query read timeout')); }, timeoutMs) : undefined;
            const query = client.newQuery(sql, (error, result) => {
                (0, timers_js_1.clearTimeout)(timer);
                if (error)
                    reject(error);
                else
                    resolve(result);
            });
            if (!client.queueWorks) {
                client.fail(query, new Error('Connection terminated'));
                return;
            }
            this.#own.add(query);
            this.#queue.push(query);
            client.pulse();
        });
    }
    /** The others return to the queue, where pg fails them after a timeout or the loss of the connection. */
    #pulseOwn(pulse) {
        const waiting = [];
        for (const query of this.#queue.splice(0))
            (this.#own.has(query) ? this.#queue : waiting).push(query);
        try {
            return pulse();
        }
        finally {
            this.#queue.unshift(...waiting);
            for (const query of waiting)
                this.#announce(query);
        }
    }
    #announce(query) {
        if (this.#announced.has(query))
            return;
        this.#announced.add(query);
        this.#begin?.().catch((error) => { if (this.closed)
            this.#refuse(query, error); })
            .finally(() => this.#announced.delete(query));
    }
    #refuse(query, error) {
        const index = this.#queue.indexOf(query);
        if (index < 0)
            return;
        this.#queue.splice(index, 1);
        (0, timers_js_1.nextTick)(() => { this.#client.fail(query, error); });
    }
    get #queue() { return this.#client.queue; }
}
exports.PgGate = PgGate;

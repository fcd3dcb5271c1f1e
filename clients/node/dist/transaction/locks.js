"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.NamedLock = void 0;
exports.acquire = acquire;
// Named locks, owned by a transaction or by this process.
const node_crypto_1 = require("node:crypto");
const messages_js_1 = require("../generated/messages.js");
const failure_js_1 = require("../transport/failure.js");
const errors_js_1 = require("../values/errors.js");
const options_js_1 = require("../values/options.js");
const patch_js_1 = require("../values/patch.js");
const time_js_1 = require("../values/time.js");
const timers_js_1 = require("../values/timers.js");
const OPTIONS = { waitMs: 'number', shared: 'boolean', label: 'string' };
/** Returns the fencing token. */
async function acquire(links, name, owner, options, signal, transactionToken) {
    (0, options_js_1.checkOptions)('lock', options, OPTIONS);
    if (typeof name !== 'string')
        throw (0, errors_js_1.invalid)(`the lock's name is of type ${typeof name}: pass a string`);
    const { waitMs = 0, shared, label } = options;
    (0, options_js_1.checkMs)('waitMs', waitMs, 3_600_000);
    const { reply, failure } = await links.coordinators.call(messages_js_1.AcquireLock, { name, owner, shared, waitMs, label, transactionToken, confirmsGrant: !owner.gtrid }, { giveUp: new time_js_1.Deadline(waitMs + links.beginForMs), waitMs, signal }).catch(time_js_1.rethrowInterrupted);
    if (failure && (0, failure_js_1.isDenied)(failure) && owner.gtrid)
        throw (0, failure_js_1.deniedWork)(failure, { gtrid: owner.gtrid });
    if (!reply)
        throw (0, failure_js_1.toError)(failure, owner.gtrid);
    if (reply.token)
        return BigInt(reply.token);
    const holders = reply.holders.map((one) => JSON.stringify(one.label || one.owner?.gtrid || 'another client'));
    throw new errors_js_1.AssentError('LOCK_HELD', `lock ${JSON.stringify(name)} is held by ${holders.join(', ') || 'others'}` +
        ` after ${waitMs} ms: retry later, or raise waitMs`, { gtrid: owner.gtrid, retryable: true });
}
/** A lock of this process. Its lease is renewed in the background until `release`. */
class NamedLock {
    name;
    token;
    #links;
    #owner;
    #ended = new AbortController();
    #lease;
    #timers = [];
    constructor(links, owner, name, 
    /** The fencing token: higher than that of every earlier grant. */
    token) {
        this.name = name;
        this.token = token;
        this.#links = links;
        this.#owner = owner;
    }
    /** @internal */
    static async acquire(links, name, options) {
        (0, options_js_1.checkOptions)('lock', options, OPTIONS);
        const wait = new time_js_1.Deadline(options.waitMs ?? 0);
        for (let request = options;; request = { ...options, waitMs: wait.left }) {
            const lock = await NamedLock.#request(links, name, request);
            // The lease counts from the sending of a call, and AcquireLock may have waited for longer than it lasts.
            const failure = await lock.#renew();
            if (lock.held)
                return lock;
            if (failure?.reason !== 'LOCK_LOST')
                throw lock.signal.reason;
            links.locks.delete(lock);
            if (!request.waitMs)
                throw lock.signal.reason;
        }
    }
    static async #request(links, name, options) {
        // Each lock has a lease of its own. A renewal therefore confirms this grant, and a lock whose grant or release was
        // lost expires despite other locks.
        const owner = { client: (0, node_crypto_1.randomInt)(1, 2 ** 48 - 1), number: 1 };
        // Closing a gRPC channel does not cancel its calls, so `client.close` must take the waiter out of the queue.
        const cancel = new AbortController();
        const waiter = {
            release: () => {
                cancel.abort(new errors_js_1.AssentError('UNAVAILABLE', `the client was closed while waiting for lock ${JSON.stringify(name)}`));
                return Promise.resolve();
            },
        };
        links.locks.add(waiter);
        const token = await acquire(links, name, owner, options, cancel.signal).finally(() => links.locks.delete(waiter));
        const lock = new NamedLock(links, owner, name, token);
        links.locks.add(lock);
        return lock;
    }
    /** False once the lock is released or its lease may have expired. It never becomes true again. */
    get held() {
        if (this.#lease?.left === 0)
            this.#end('its lease has expired');
        return !this.signal.aborted;
    }
    /** Aborted when the lock is lost or released. */
    get signal() { return this.#ended.signal; }
    /** If this rejects, the lock becomes free when its lease expires. */
    async release() {
        this.#end('it was released');
        const { coordinators, beginForMs, locks } = this.#links;
        if (!locks.delete(this))
            return;
        const { failure } = await coordinators.call(messages_js_1.ReleaseLock, { name: this.name, owner: this.#owner }, { giveUp: new time_js_1.Deadline(beginForMs) });
        if (failure && failure.reason !== 'LOCK_LOST')
            throw (0, failure_js_1.toError)(failure);
    }
    async #renew() {
        const { coordinators, beginForMs } = this.#links;
        const sent = timers_js_1.performance.now();
        const { reply, failure } = await coordinators.call(messages_js_1.RenewLease, { client: this.#owner.client }, { giveUp: this.#lease ?? new time_js_1.Deadline(beginForMs), signal: this.signal });
        if (failure)
            this.#end(failure.message);
        if (!reply || !this.held)
            return failure;
        const { left } = this.#lease = new time_js_1.Deadline(reply.leaseMs - (timers_js_1.performance.now() - sent));
        this.#timers.forEach(clearTimeout);
        this.#timers = [
            (0, timers_js_1.setTimeout)(() => { this.#renew().catch(patch_js_1.ignore); }, left / 4).unref(),
            (0, timers_js_1.setTimeout)(() => { this.#end('its lease has expired'); }, left).unref(),
        ];
        return undefined;
    }
    #end(why) {
        this.#timers.forEach(clearTimeout);
        this.#ended.abort(new errors_js_1.AssentError('LOCK_LOST', `lock ${JSON.stringify(this.name)} is no longer held: ${why}`));
    }
}
exports.NamedLock = NamedLock;

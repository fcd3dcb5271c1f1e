"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.Attendance = void 0;
// Keeps an Attend call open, so that the coordinator detects the death of this process and rolls back its uncommitted
// transactions within seconds. The call has its own connection, because a gRPC channel would keep the process alive.
const node_crypto_1 = require("node:crypto");
const node_http2_1 = require("node:http2");
const node_net_1 = require("node:net");
const node_querystring_1 = require("node:querystring");
const grpc_js_1 = require("@grpc/grpc-js");
const messages_js_1 = require("../generated/messages.js");
const timers_js_1 = require("../values/timers.js");
const warnings_js_1 = require("../values/warnings.js");
const tls_js_1 = require("./tls.js");
const AGAIN_AFTER_MS = 1000;
// The ping interval. A frozen host does not close its connections.
const ASKED_EVERY_MS = 1500;
// The limit on possible leaders. A dead node is retried until newer ones evict it.
const PLACES_MAX = 8;
const UNIX = 'unix:';
function dial(endpoint, tls) {
    if (endpoint.startsWith(UNIX)) {
        return (0, node_http2_1.connect)('http://localhost', { createConnection: () => (0, node_net_1.connect)(endpoint.slice(UNIX.length)) });
    }
    return tls ? (0, node_http2_1.connect)(`https://${endpoint}`, (0, tls_js_1.socketOptions)(endpoint, tls)) : (0, node_http2_1.connect)(`http://${endpoint}`);
}
// gRPC prefixes a message with five bytes: the compression flag (0) and the length.
function framed(message) {
    const head = Buffer.alloc(5);
    head.writeUInt32BE(message.length, 1);
    return Buffer.concat([head, message]);
}
// The Attend call to one coordinator.
class Place {
    endpoint;
    client;
    tls;
    #session;
    #again;
    #attends = false;
    #warned = false;
    /** The coordinator is too old to implement Attend. */
    useless = false;
    constructor(endpoint, client, tls) {
        this.endpoint = endpoint;
        this.client = client;
        this.tls = tls;
    }
    attend() {
        if (this.#attends || this.useless)
            return;
        this.#attends = true;
        this.#call();
    }
    stop() {
        this.#attends = false;
        (0, timers_js_1.clearTimeout)(this.#again);
        const session = this.#session;
        this.#session = undefined;
        session?.destroy();
    }
    #call() {
        const session = dial(this.endpoint, this.tls);
        this.#session = session;
        session.on('error', () => { });
        session.unref();
        let answered = {};
        const call = session.request({ ':method': 'POST', ':path': messages_js_1.Attend.path, 'content-type': 'application/grpc',
            te: 'trailers' });
        const hear = (headers) => { answered = { ...answered, ...headers }; };
        call.on('response', hear).on('trailers', hear).on('error', () => { });
        let silent = false;
        const giveUp = () => { if (silent || session.connecting)
            session.destroy(); };
        const asking = (0, timers_js_1.setInterval)(() => {
            // If the event loop was blocked, the ping's reply may have arrived meanwhile, and is read first.
            if (silent || session.connecting)
                (0, timers_js_1.setImmediate)(giveUp);
            else
                silent = session.ping(() => { silent = false; });
        }, ASKED_EVERY_MS).unref();
        call.on('close', () => {
            (0, timers_js_1.clearInterval)(asking);
            session.destroy();
            if (session === this.#session)
                this.#ended(answered);
        });
        call.resume();
        call.end(framed(messages_js_1.Attend.request.encode({ client: this.client })));
    }
    #ended({ 'grpc-status': code, 'grpc-message': message = 'access denied' }) {
        this.#session = undefined;
        if (code === String(grpc_js_1.status.PERMISSION_DENIED) && !this.#warned) {
            this.#warned = true;
            (0, warnings_js_1.warn)(`Attend at coordinator ${this.endpoint}: ${(0, node_querystring_1.unescape)(String(message))}`);
        }
        if (code === undefined) {
            this.#again = (0, timers_js_1.setTimeout)(() => { this.#call(); }, AGAIN_AFTER_MS).unref();
        }
        else {
            this.#attends = false; // Denied, or not the leader: wait for the next Begin.
            this.useless = code === String(grpc_js_1.status.UNIMPLEMENTED);
        }
    }
}
// The clients with an Attend call. They deregister when the event loop becomes empty.
const attending = new Set();
const leaveAll = () => { for (const one of attending)
    void one.leave(); };
/** One Attend call for each leader. A cluster with several groups has several leaders. */
class Attendance {
    tls;
    goodbye;
    flush;
    /** The client id, which is sent with each Begin. */
    client = (0, node_crypto_1.randomInt)(1, 2 ** 48 - 1);
    #places = new Map(); // By endpoint, least recently used first.
    /** `goodbye` notifies the coordinators that this client leaves its transactions to others. `flush` precedes it. */
    constructor(tls, goodbye, flush) {
        this.tls = tls;
        this.goodbye = goodbye;
        this.flush = flush;
    }
    /** Called when a transaction has begun at this endpoint. */
    attend(endpoint) {
        const place = this.#places.get(endpoint) ?? new Place(endpoint, this.client, this.tls);
        this.#places.delete(endpoint);
        this.#places.set(endpoint, place);
        for (const [oldest, one] of this.#places) {
            if (this.#places.size <= PLACES_MAX)
                break;
            one.stop();
            this.#places.delete(oldest);
        }
        if (attending.size === 0)
            process.on('beforeExit', leaveAll);
        attending.add(this);
        place.attend();
    }
    async leave() {
        if (!attending.delete(this))
            return;
        if (attending.size === 0)
            process.off('beforeExit', leaveAll);
        await this.flush();
        if (![...this.#places.values()].every((one) => one.useless))
            await this.goodbye(this.client);
        for (const one of this.#places.values())
            one.stop();
        this.#places.clear();
    }
}
exports.Attendance = Attendance;

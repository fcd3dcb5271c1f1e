"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.DirectRoute = void 0;
// Sends the frequent calls to one coordinator over a direct connection, which takes a fraction of gRPC's CPU time.
// The connection is opened in the background; without it the calls use gRPC.
const node_events_1 = require("node:events");
const node_net_1 = require("node:net");
const node_tls_1 = require("node:tls");
const grpc_js_1 = require("@grpc/grpc-js");
const messages_js_1 = require("../../generated/messages.js");
const patch_js_1 = require("../../values/patch.js");
const scope_js_1 = require("../../values/scope.js");
const time_js_1 = require("../../values/time.js");
const failure_js_1 = require("../failure.js");
const tls_js_1 = require("../tls.js");
const connection_js_1 = require("./connection.js");
const frames_js_1 = require("./frames.js");
const FIELDS = {
    Begin: 'begin', Commit: 'commit', Rollback: 'rollback', ReportFinished: 'reportFinished', StartJoin: 'startJoin',
    FinishJoin: 'finishJoin', AwaitJoin: 'awaitJoin', AddBranch: 'addBranch',
};
const FIRST_BYTE = Buffer.of(0xA5);
const REQUEST_BYTES_MAX = 64 << 10;
// A program that runs one or two transactions gains nothing from another connection.
const CALLS_BEFORE_DIAL = 8;
const DIAL_TIMEOUT_MS = 2500;
const RETRY_MIN_MS = 1000;
const RETRY_MAX_MS = 600_000;
class DirectRoute {
    endpoint;
    tls;
    offer;
    onLost;
    #socket;
    #ready;
    #calls = 0;
    #nextDial = new time_js_1.Deadline(0);
    #retryMs = RETRY_MIN_MS;
    #closed = false;
    /** `offer` gets a ticket over gRPC. `onLost` is called when an established connection ends. */
    constructor(endpoint, tls, offer, onLost) {
        this.endpoint = endpoint;
        this.tls = tls;
        this.offer = offer;
        this.onLost = onLost;
    }
    get ready() { return this.#ready !== undefined; }
    /** Undefined: use gRPC. Rejects as a gRPC call does. */
    call(method, request, timeoutMs, signal) {
        const field = FIELDS[method.name];
        if (!field || request.length > REQUEST_BYTES_MAX)
            return undefined;
        return this.#ready?.call(frames_js_1.KIND.message, messages_js_1.ClientCall.wrap(field, request), timeoutMs, signal).then((payload) => {
            const { error, [field]: reply } = readAnswer(payload);
            if (reply)
                return reply;
            throw (0, failure_js_1.serviceError)(error?.code ?? grpc_js_1.status.INTERNAL, error?.message ?? 'invalid response: it is empty', error?.detail && messages_js_1.ErrorDetail.encode(error.detail));
        });
    }
    /** A gRPC call has succeeded. `peer` is the address that it used. */
    noteCall(method, peer) {
        if (!FIELDS[method.name] || ++this.#calls < CALLS_BEFORE_DIAL || this.#ready || this.#nextDial.left > 0)
            return;
        this.#nextDial = new time_js_1.Deadline(Infinity);
        void (0, scope_js_1.unscoped)(() => this.#dial(peer)).catch(() => this.#socket?.destroy()).then(() => {
            this.#retryMs = this.#ready ? RETRY_MIN_MS : Math.min(2 * this.#retryMs, RETRY_MAX_MS);
            this.#nextDial = new time_js_1.Deadline(this.#retryMs);
        });
    }
    close() {
        this.#closed = true;
        this.#ready?.close('the client was closed');
        this.#socket?.destroy();
    }
    async #dial(peer) {
        const offer = await this.offer(DIAL_TIMEOUT_MS);
        if (this.#closed)
            return;
        const socket = await this.#connect(peer);
        const connection = new connection_js_1.DirectConnection(socket, () => {
            if (this.#ready !== connection)
                return;
            this.#ready = undefined;
            this.onLost();
        });
        await connection.call(frames_js_1.KIND.hello, messages_js_1.DirectOffer.encode(offer), DIAL_TIMEOUT_MS);
        if (!socket.destroyed)
            this.#ready = connection;
    }
    async #connect(peer) {
        const { endpoint, tls } = this;
        const path = /^unix:(.*)/.exec(endpoint)?.[1];
        const signal = AbortSignal.timeout(DIAL_TIMEOUT_MS);
        const socket = this.#socket =
            (0, node_net_1.connect)(path ? { path } : { host: (0, tls_js_1.hostOf)(peer), port: Number(peer.split(':').at(-1)), noDelay: true });
        await (0, node_events_1.once)(socket.unref().on('error', patch_js_1.ignore), 'connect', { signal });
        await new Promise((resolve) => socket.write(FIRST_BYTE, resolve));
        if (!tls || path)
            return socket;
        const secure = this.#socket = (0, node_tls_1.connect)({ ...(0, tls_js_1.socketOptions)(endpoint, tls), socket, minVersion: 'TLSv1.3' });
        await (0, node_events_1.once)(secure.on('error', patch_js_1.ignore), 'secureConnect', { signal });
        return secure;
    }
}
exports.DirectRoute = DirectRoute;
function readAnswer(payload) {
    try {
        return messages_js_1.ClientAnswer.decode(payload);
    }
    catch (error) {
        throw (0, failure_js_1.serviceError)(grpc_js_1.status.INTERNAL, String(error));
    }
}

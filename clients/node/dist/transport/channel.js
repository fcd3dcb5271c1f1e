"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.encode = exports.Channel = void 0;
exports.checkEndpoint = checkEndpoint;
exports.isHostAndPort = isHostAndPort;
// A connection to one server, with a promise for each call.
const grpc_js_1 = require("@grpc/grpc-js");
const messages_js_1 = require("../generated/messages.js");
const errors_js_1 = require("../values/errors.js");
const patch_js_1 = require("../values/patch.js");
const time_js_1 = require("../values/time.js");
const timers_js_1 = require("../values/timers.js");
const route_js_1 = require("./direct/route.js");
const grpc_credentials_js_1 = require("./grpc-credentials.js");
const MESSAGE_BYTES_MAX = 16 << 20; // A reply has at most 12 MiB of results, plus framing.
const OPTIONS = {
    'grpc.max_receive_message_length': MESSAGE_BYTES_MAX,
    // This package does its own retries, because only it knows which are safe.
    'grpc.enable_retries': 0,
    'grpc.initial_reconnect_backoff_ms': 100,
    'grpc.max_reconnect_backoff_ms': 500,
    // A frozen host does not close its connections, so send keepalive pings while a call waits.
    'grpc.keepalive_time_ms': 1000,
    'grpc.keepalive_timeout_ms': 1500,
    'grpc.keepalive_permit_without_calls': 0,
};
function checkEndpoint(option, endpoint) {
    if (typeof endpoint === 'string' && (isHostAndPort(endpoint) || /^unix:./.test(endpoint)))
        return;
    throw (0, errors_js_1.invalid)(`${option} is ${JSON.stringify(endpoint)}: use host:port, such as 127.0.0.1:7400, ` +
        'or unix:/path');
}
function isHostAndPort(endpoint) {
    const [, port] = /^(?:\[[^\]]+\]|[^\s:/=[\]]+):(\d+)$/.exec(endpoint) ?? [];
    return Number(port) > 0 && Number(port) < 65536 && !endpoint.startsWith('unix:');
}
const isLoopback = (endpoint) => /^(localhost|127\.[\d.]+|\[::1\]):/.test(endpoint);
function usesProxy(endpoint) {
    const { grpc_proxy, https_proxy, http_proxy } = process.env;
    return Boolean(grpc_proxy || https_proxy || http_proxy) && !isLoopback(endpoint) && !endpoint.startsWith('unix:');
}
const isPending = (state) => state === grpc_js_1.connectivityState.IDLE || state === grpc_js_1.connectivityState.CONNECTING;
/** Promises can settle inside the callback of node:http2 for a closed stream. A reset from there never returns if that
 * stream's half-close is still queued, as it can be with grpc-js 1.13. So the cancellation waits for the next turn. */
function cancelSoon(call) {
    (0, timers_js_1.setImmediate)(() => { call.cancel(); });
}
class Channel {
    endpoint;
    #client;
    #direct;
    /** `onLost` is called when a direct connection to the server ends. */
    constructor(endpoint, tls, onLost = patch_js_1.ignore) {
        this.endpoint = endpoint;
        const [secure, options] = (0, grpc_credentials_js_1.channelSecurity)(endpoint, tls);
        this.#client = new grpc_js_1.Client(endpoint, secure, { ...OPTIONS, ...options, ...(isLoopback(endpoint) && { 'grpc.enable_http_proxy': 0 }) });
        if (usesProxy(endpoint))
            return;
        this.#direct = new route_js_1.DirectRoute(endpoint, tls, (timeoutMs) => this.#unary(messages_js_1.Offer, (0, exports.encode)(messages_js_1.Offer, { purpose: 'TRANSACTIONS' }), { timeoutMs }), onLost);
    }
    get isDirect() { return this.#direct?.ready === true; }
    /** Whether a call would wait for a connection. */
    get isConnecting() { return isPending(this.#client.getChannel().getConnectivityState(false)); }
    /** Rejects with gRPC's ServiceError, or Interrupted. */
    call(method, request, options) {
        const route = options.headers ? undefined : this.#direct;
        return route?.call(method, request, options.timeoutMs, options.signal) ?? this.#unary(method, request, options);
    }
    #unary(method, request, { timeoutMs, signal, headers }) {
        const metadata = new grpc_js_1.Metadata();
        for (const [name, value] of headers ?? [])
            metadata.set(name, value);
        return new Promise((resolve, reject) => {
            if (signal?.aborted)
                throw new time_js_1.Interrupted(signal.reason);
            const interrupt = () => {
                cancelSoon(call);
                reject(new time_js_1.Interrupted(signal?.reason));
            };
            const done = (error, reply) => {
                signal?.removeEventListener('abort', interrupt);
                if (error) {
                    reject(error);
                }
                else {
                    resolve(reply);
                    this.#direct?.noteCall(method, call.getPeer());
                }
            };
            const call = this.#client.makeUnaryRequest(method.path, (bytes) => bytes, (bytes) => method.reply.decode(bytes), request, metadata, { deadline: Date.now() + timeoutMs }, done);
            if (headers) {
                call.on('metadata', (answered) => {
                    headers.clear();
                    for (const [name, value] of Object.entries(answered.getMap()))
                        headers.set(name, String(value));
                });
            }
            signal?.addEventListener('abort', interrupt);
        });
    }
    /** Ends with gRPC's ServiceError, or Interrupted. */
    async *stream(method, request, { timeoutMs, signal }) {
        if (signal?.aborted)
            throw new time_js_1.Interrupted(signal.reason);
        const call = this.#client.makeServerStreamRequest(method.path, (bytes) => bytes, (bytes) => method.reply.decode(bytes), request, new grpc_js_1.Metadata(), { deadline: Date.now() + timeoutMs });
        const interrupt = () => { cancelSoon(call); };
        signal?.addEventListener('abort', interrupt);
        try {
            for await (const part of call)
                yield part;
        }
        catch (error) {
            throw signal?.aborted ? new time_js_1.Interrupted(signal.reason) : error;
        }
        finally {
            signal?.removeEventListener('abort', interrupt);
            cancelSoon(call);
        }
    }
    /** Connects if necessary. False: the attempt is still in progress after `patienceMs`, and continues. True: it has
     * succeeded or failed; the next call reports a failure. */
    async dialled(patienceMs) {
        const channel = this.#client.getChannel();
        const until = Date.now() + patienceMs;
        for (;;) {
            const state = channel.getConnectivityState(true);
            if (!isPending(state))
                return true;
            const changed = await new Promise((resolve) => {
                channel.watchConnectivityState(state, until, (error) => { resolve(!error); });
            });
            if (!changed)
                return false;
        }
    }
    close() {
        this.#direct?.close();
        this.#client.close();
    }
}
exports.Channel = Channel;
/** Encodes a request once, so that a retry sends identical bytes. */
const encode = (method, request) => method.request.encode(request);
exports.encode = encode;

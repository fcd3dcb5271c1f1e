"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.encode = exports.Channel = void 0;
exports.makeCredentials = makeCredentials;
exports.checkEndpoint = checkEndpoint;
// A connection to one server, with a promise for each call.
const grpc_js_1 = require("@grpc/grpc-js");
const errors_js_1 = require("./errors.js");
const options_js_1 = require("./options.js");
const time_js_1 = require("./time.js");
const MESSAGE_BYTES_MAX = 16 << 20; // Results are at most 4 MiB, plus their wrapping.
const OPTIONS = {
    'grpc.max_receive_message_length': MESSAGE_BYTES_MAX,
    // Repeating is our business: we know which repeats are safe.
    'grpc.enable_retries': 0,
    'grpc.initial_reconnect_backoff_ms': 100,
    'grpc.max_reconnect_backoff_ms': 500,
    // A host that froze says nothing, not even that its connection broke: while a call waits, ask
    // whether anybody is there.
    'grpc.keepalive_time_ms': 1000,
    'grpc.keepalive_timeout_ms': 1500,
    'grpc.keepalive_permit_without_calls': 0,
};
const isPem = (value) => Buffer.from(value).includes('-----BEGIN ');
/** How servers are spoken to. Without `tls` in clear text. */
function makeCredentials(tls) {
    if (!tls)
        return grpc_js_1.credentials.createInsecure();
    (0, options_js_1.checkOptions)('tls', tls, { ca: 'any', cert: 'any', key: 'any', servername: 'string' });
    const pem = (name) => {
        const value = tls[name];
        if (value === undefined && name !== 'ca')
            return null;
        if (value !== undefined && isPem(value))
            return Buffer.from(value);
        throw (0, errors_js_1.invalid)(`tls.${name} is not PEM text: pass the content of the file, such as ` +
            `readFileSync('${name}.pem')`);
    };
    const [ca, cert, key] = [pem('ca'), pem('cert'), pem('key')];
    if (!cert !== !key)
        throw (0, errors_js_1.invalid)(`tls.${cert ? 'key' : 'cert'} is missing: pass both or neither`);
    return grpc_js_1.credentials.createSsl(ca, key, cert);
}
function checkEndpoint(option, endpoint) {
    const [, port] = typeof endpoint === 'string' ? /^(?:\[[^\]]+\]|[^\s:/[\]]+):(\d+)$/.exec(endpoint) ?? [] : [];
    if (Number(port) > 0 && Number(port) < 65536)
        return;
    if (typeof endpoint === 'string' && /^unix:./.test(endpoint))
        return;
    throw (0, errors_js_1.invalid)(`${option} is ${JSON.stringify(endpoint)}: use host:port, such as 127.0.0.1:7400, ` +
        'or unix:/path');
}
const isLoopback = (endpoint) => /^(localhost|127\.[\d.]+|\[::1\]):/.test(endpoint);
class Channel {
    endpoint;
    #client;
    constructor(endpoint, secure, tls) {
        this.endpoint = endpoint;
        this.#client = new grpc_js_1.Client(endpoint, endpoint.startsWith('unix:') ? grpc_js_1.credentials.createInsecure() : secure, {
            ...OPTIONS,
            ...(isLoopback(endpoint) && { 'grpc.enable_http_proxy': 0 }),
            ...(tls?.servername && { 'grpc.ssl_target_name_override': tls.servername }),
        });
    }
    /** Rejects with gRPC's ServiceError, or Interrupted. */
    call(method, request, { timeoutMs, signal, headers }) {
        const metadata = new grpc_js_1.Metadata();
        for (const [name, value] of headers ?? [])
            metadata.set(name, value);
        return new Promise((resolve, reject) => {
            if (signal?.aborted)
                throw new time_js_1.Interrupted(signal.reason);
            const interrupt = () => {
                call.cancel();
                reject(new time_js_1.Interrupted(signal?.reason));
            };
            const done = (error, reply) => {
                signal?.removeEventListener('abort', interrupt);
                if (error)
                    reject(error);
                else
                    resolve(reply);
            };
            const call = this.#client.makeUnaryRequest(method.path, (bytes) => bytes, (bytes) => method.reply.decode(bytes), request, metadata, { deadline: Date.now() + timeoutMs }, done);
            if (headers) {
                call.on('metadata', (answered) => {
                    headers.clear();
                    for (const [name, value] of Object.entries(answered.getMap()))
                        headers.set(name, String(value));
                });
            }
            signal?.addEventListener('abort', interrupt, { once: true });
        });
    }
    /** Ends with gRPC's ServiceError, or Interrupted. */
    async *stream(method, request, { timeoutMs, signal }) {
        if (signal?.aborted)
            throw new time_js_1.Interrupted(signal.reason);
        const call = this.#client.makeServerStreamRequest(method.path, (bytes) => bytes, (bytes) => method.reply.decode(bytes), request, new grpc_js_1.Metadata(), { deadline: Date.now() + timeoutMs });
        const interrupt = () => { call.cancel(); };
        signal?.addEventListener('abort', interrupt, { once: true });
        try {
            for await (const part of call)
                yield part;
        }
        catch (error) {
            throw signal?.aborted ? new time_js_1.Interrupted(signal.reason) : error;
        }
        finally {
            signal?.removeEventListener('abort', interrupt);
            call.cancel();
        }
    }
    /** Dials if need be. False: after `patienceMs` it is still being dialled, which goes on. True: it is
     * connected, or could not be, which the next call says. */
    async dialled(patienceMs) {
        const channel = this.#client.getChannel();
        const until = Date.now() + patienceMs;
        for (;;) {
            const state = channel.getConnectivityState(true);
            if (state !== grpc_js_1.connectivityState.IDLE && state !== grpc_js_1.connectivityState.CONNECTING)
                return true;
            const changed = await new Promise((resolve) => {
                channel.watchConnectivityState(state, until, (error) => { resolve(!error); });
            });
            if (!changed)
                return false;
        }
    }
    close() { this.#client.close(); }
}
exports.Channel = Channel;
/** The bytes of a request, made once: a repeated call is the very same. */
const encode = (method, request) => method.request.encode(request);
exports.encode = encode;

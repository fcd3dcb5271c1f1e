"use strict";
var __importDefault = (this && this.__importDefault) || function (mod) {
    return (mod && mod.__esModule) ? mod : { "default": mod };
};
Object.defineProperty(exports, "__esModule", { value: true });
exports.handOffOf = handOffOf;
// Passes a request to the worker of node:cluster that keeps its transaction's sessions, over a Unix socket. That worker
// runs the whole application on it, including the authentication.
const node_diagnostics_channel_1 = require("node:diagnostics_channel");
const node_events_1 = require("node:events");
const node_fs_1 = require("node:fs");
const node_http_1 = __importDefault(require("node:http"));
const node_os_1 = require("node:os");
const node_path_1 = require("node:path");
const consumers_1 = require("node:stream/consumers");
const node_v8_1 = require("node:v8");
const context_js_1 = require("../../values/context.js");
const errors_js_1 = require("../../values/errors.js");
const scope_js_1 = require("../../values/scope.js");
const time_js_1 = require("../../values/time.js");
const warnings_js_1 = require("../../values/warnings.js");
const hidden_header_js_1 = require("./hidden-header.js");
const peer_js_1 = require("./peer.js");
const recorded_request_js_1 = require("./recorded-request.js");
const REQUEST_CHANNEL = 'http.server.request.start';
// Only the server on the Unix socket reads it.
const ROUTE_HEADER = 'assent-route';
// A parking without sessions ends with its last call, so the holder can change while a request is in flight.
const HOPS_MAX = 16;
const HEADER_BYTES_MAX = 1 << 20;
/** Only this user can access the directory, so no other user can send or receive a request. */
function socketOf(worker) {
    if (!/^[\da-f]{16}$/.test(worker))
        throw (0, errors_js_1.invalid)(`${JSON.stringify(worker)} is not the id of a worker`);
    const user = process.getuid?.() ?? 0;
    const directory = (0, node_path_1.join)((0, node_os_1.tmpdir)(), `assent-${user}`);
    (0, node_fs_1.mkdirSync)(directory, { recursive: true, mode: 0o700 });
    const found = (0, node_fs_1.lstatSync)(directory);
    if (!found.isDirectory() || found.uid !== user || (found.mode & 0o077) !== 0) {
        throw (0, errors_js_1.invalid)(`${directory} is not a directory that only this user can open; remove it, or set TMPDIR`);
    }
    return (0, node_path_1.join)(directory, `${worker}.sock`);
}
class HandOff {
    links;
    #recorded = new WeakMap();
    /** By address: the application's servers. */
    #listeners = new Map();
    #server = node_http_1.default.createServer({ maxHeaderSize: HEADER_BYTES_MAX }, (...args) => { this.#receive(...args); });
    #listening;
    constructor(links) {
        this.links = links;
        (0, node_diagnostics_channel_1.subscribe)(REQUEST_CHANNEL, this.#record);
        links.activity.closed.addEventListener('abort', () => {
            (0, node_diagnostics_channel_1.unsubscribe)(REQUEST_CHANNEL, this.#record);
            this.#server.close();
        });
    }
    /** Resolves when other workers can reach this one. Never rejects. */
    listen() {
        return this.#listening ??= (0, scope_js_1.unscoped)(() => this.#listen()).catch((error) => {
            (0, warnings_js_1.warn)('other workers cannot pass requests to this one, so transactions that need that will abort', error);
        });
    }
    /** `response` is that of `request`. The holder sees it if the caller disconnects. */
    async passOn(request, response, holder, forMs) {
        const recorded = this.#recorded.get(request);
        if (!recorded)
            throw (0, errors_js_1.invalid)('it did not come from a server of node:http or node:https');
        if (recorded.route.hops === HOPS_MAX)
            throw new Error(`${HOPS_MAX} workers have already passed it on`);
        const stop = new AbortController();
        const reply = this.#send(recorded, holder, stop.signal);
        const gone = () => { stop.abort(); };
        response.once('close', gone);
        try {
            if (!await (0, time_js_1.finishesWithin)(reply, forMs))
                gone();
            return await reply;
        }
        catch (error) {
            // Without a receipt, the caller's commit determines whether the holder's work had effects.
            if (response.destroyed)
                return { status: 503, headers: {}, body: Buffer.alloc(0) };
            throw error;
        }
        finally {
            response.off('close', gone);
        }
    }
    async #send(recorded, holder, signal) {
        const { method, url: path, route } = recorded;
        const socketPath = socketOf(holder);
        const body = await recorded.body();
        const headers = [...recorded.headers(ROUTE_HEADER), 'connection', 'close',
            ROUTE_HEADER, (0, node_v8_1.serialize)({ ...route, hops: route.hops + 1 }).toString('base64'),
            ...body.length > 0 || !/^(GET|HEAD)$/.test(method ?? '') ? ['content-length', String(body.length)] : []];
        const reply = await new Promise((resolve, reject) => {
            node_http_1.default.request({ socketPath, method, path, headers: headers, signal, agent: false,
                maxHeaderSize: HEADER_BYTES_MAX }, resolve).on('error', reject).end(body);
        });
        const kept = Object.entries(reply.headers).filter(([name]) => !recorded_request_js_1.CONNECTION_HEADERS.includes(name));
        return { status: reply.statusCode ?? 500, headers: Object.fromEntries(kept), body: await (0, consumers_1.buffer)(reply) };
    }
    async #listen() {
        const path = socketOf(this.links.worker.process);
        // Without `exclusive`, the primary would own the socket.
        await (0, node_events_1.once)(this.#server.listen({ path, exclusive: true }).unref(), 'listening');
        process.once('exit', () => { (0, node_fs_1.rmSync)(path, { force: true }); });
    }
    #record = (message) => {
        const { request, server } = message;
        if (request.headers[context_js_1.TRANSACTION_HEADER] === undefined)
            return;
        const recorded = new recorded_request_js_1.RecordedRequest(request, server);
        this.#recorded.set(request, recorded);
        if (server !== this.#server && server.listening)
            this.#listeners.set((0, recorded_request_js_1.listenerOf)(server), server);
    };
    #receive(request, response) {
        const recorded = this.#recorded.get(request);
        let server;
        try {
            const route = (0, node_v8_1.deserialize)(Buffer.from(String(request.headers[ROUTE_HEADER]), 'base64'));
            server = this.#listeners.get(route.listener);
            if (!server || !recorded)
                throw (0, errors_js_1.invalid)(`this worker has served no transaction at ${route.listener}`);
            recorded.route = route;
            (0, peer_js_1.presentPeer)(request.socket, route.peer);
        }
        catch (error) {
            (0, warnings_js_1.warn)('a request from another worker was refused', error);
            response.destroy();
            return;
        }
        for (const all of [request.headers, request.headersDistinct])
            Reflect.deleteProperty(all, ROUTE_HEADER);
        request.rawHeaders = (0, hidden_header_js_1.without)(request.rawHeaders, [ROUTE_HEADER]);
        server.emit('request', request, response);
    }
}
const byClient = new WeakMap();
/** Undefined if the client parks no sessions, or has no other workers. */
function handOffOf(links) {
    if (!links.worker.hasSiblings || !links.safeguards.on || links.testMode)
        return undefined;
    if (!byClient.has(links))
        byClient.set(links, new HandOff(links));
    return byClient.get(links);
}

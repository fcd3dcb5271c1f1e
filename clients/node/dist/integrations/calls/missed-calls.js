"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.watchMissedCalls = watchMissedCalls;
// Aborts a transaction that has called a listed host without the header. The channels report a request that can no
// longer be stopped, and are not used to add the header: undici reports a queued request in the context of its socket.
const node_diagnostics_channel_1 = require("node:diagnostics_channel");
const context_js_1 = require("../../values/context.js");
const errors_js_1 = require("../../values/errors.js");
const hosts_js_1 = require("../../values/hosts.js");
const scope_js_1 = require("../../values/scope.js");
const caller_js_1 = require("./caller.js");
const node_http_js_1 = require("./node-http.js");
const HAS_HEADER = new RegExp(`(^|[\n,])${context_js_1.TRANSACTION_HEADER}[:,]`, 'i');
/** `missed` returns the target of a request without the header. */
function watch(channel, missed) {
    (0, node_diagnostics_channel_1.subscribe)(channel, (message) => {
        const tx = (0, caller_js_1.callingTransaction)();
        if (!tx || tx.enlistments.state.ended || (0, scope_js_1.currentScope)()?.intercepted)
            return;
        const url = missed(message);
        if (!(0, caller_js_1.isListed)(tx, url))
            return;
        tx.enlistments.state.doom('CLIENT_ROLLBACK', (0, errors_js_1.invalid)(`a call to ${url.host} was sent without the header ` +
            `${context_js_1.TRANSACTION_HEADER}, and commits independently: call that host directly with the global fetch or node:http, ` +
            'send tx.headers, or wrap the call in outside()'));
    });
}
function watchMissedCalls() {
    watch('undici:request:create', ({ request: { origin, method, path, headers } }) => method === 'CONNECT' || HAS_HEADER.test(String(headers)) ? undefined :
        (0, hosts_js_1.parseUrl)(path.startsWith('/') ? String(origin) : path));
    watch('http.client.request.start', ({ request }) => node_http_js_1.examined.has(request) || request.hasHeader(context_js_1.TRANSACTION_HEADER) ? undefined :
        (0, node_http_js_1.targetOf)(request, String(request.getHeader('host') ?? request.host)));
    // This client's own servers use gRPC, and may be on a listed host.
    watch('http2.client.stream.created', ({ headers }) => String(headers['content-type']).startsWith('application/grpc') ||
        Object.keys(headers).some((name) => name.toLowerCase() === context_js_1.TRANSACTION_HEADER) ? undefined :
        (0, hosts_js_1.parseUrl)(`${String(headers[':scheme'])}://${String(headers[':authority'] ?? headers.host)}`));
}

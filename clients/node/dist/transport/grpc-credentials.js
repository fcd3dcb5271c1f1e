"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.channelSecurity = channelSecurity;
// TLS for a gRPC channel. gRPC's own credentials fix the certificates, and send an IP address in SNI.
const node_events_1 = require("node:events");
const node_tls_1 = require("node:tls");
const grpc_js_1 = require("@grpc/grpc-js");
const library_internals_js_1 = require("../values/library-internals.js");
const patch_js_1 = require("../values/patch.js");
const tls_js_1 = require("./tls.js");
/** A Unix socket uses no TLS. */
function channelSecurity(endpoint, tls) {
    if (!tls || endpoint.startsWith('unix:'))
        return [grpc_js_1.credentials.createInsecure(), {}];
    const secure = new library_internals_js_1.HandshakeCredentials(async (plain) => {
        const socket = (0, node_tls_1.connect)({ ...(0, tls_js_1.socketOptions)(endpoint, tls), socket: plain, ALPNProtocols: ['h2'],
            ciphers: process.env.GRPC_SSL_CIPHER_SUITES, rejectUnauthorized: true });
        await (0, node_events_1.once)(socket.on('error', patch_js_1.ignore), 'secureConnect');
        return socket;
    });
    return [secure, tls.servername ? { 'grpc.ssl_target_name_override': tls.servername } : {}];
}

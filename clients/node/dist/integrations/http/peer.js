"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.describePeer = describePeer;
exports.presentPeer = presentPeer;
// The properties of a request's socket that an application can read, in a form that another worker can receive.
const node_crypto_1 = require("node:crypto");
const node_tls_1 = require("node:tls");
const PROPERTIES = ['remoteAddress', 'remotePort', 'remoteFamily', 'localAddress', 'localPort', 'encrypted',
    'authorized', 'authorizationError', 'servername', 'alpnProtocol'];
function describePeer(socket) {
    const properties = Object.fromEntries(PROPERTIES.map((name) => [name, Reflect.get(socket, name)]));
    if (!(socket instanceof node_tls_1.TLSSocket))
        return { properties };
    return { properties, tls: {
            getPeerCertificate: socket.getPeerCertificate(true), getProtocol: socket.getProtocol(),
            getCipher: socket.getCipher(),
        } };
}
/** Makes the socket between two workers answer as the original one would. */
function presentPeer(socket, { properties, tls }) {
    const raw = tls?.getPeerCertificate.raw;
    const methods = Object.entries(tls ? { ...tls, getPeerX509Certificate: raw && new node_crypto_1.X509Certificate(raw) } : {})
        .map(([name, result]) => [name, () => result]);
    for (const [name, value] of [...Object.entries(properties), ...methods]) {
        Object.defineProperty(socket, name, { value, configurable: true, writable: true });
    }
}

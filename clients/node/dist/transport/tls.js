"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.hostOf = void 0;
exports.checkTls = checkTls;
exports.tlsFromEnvironment = tlsFromEnvironment;
exports.socketOptions = socketOptions;
exports.channelSecurity = channelSecurity;
// The TLS settings of connections to coordinators and agents.
const node_crypto_1 = require("node:crypto");
const node_fs_1 = require("node:fs");
const node_net_1 = require("node:net");
const node_tls_1 = require("node:tls");
const grpc_js_1 = require("@grpc/grpc-js");
const errors_js_1 = require("../values/errors.js");
const library_internals_js_1 = require("../values/library-internals.js");
const options_js_1 = require("../values/options.js");
const bytesOf = (pem) => pem === undefined ? pem : Buffer.from(pem);
/** The host of `host:port`, without the brackets of an IPv6 address. */
const hostOf = (endpoint) => endpoint.replace(/^\[|\]?:\d+$/g, '');
exports.hostOf = hostOf;
function checkTls(tls) {
    if (!tls)
        return;
    (0, options_js_1.checkOptions)('tls', tls, { ca: 'any', cert: 'any', key: 'any', servername: 'string' });
    for (const name of ['ca', 'cert', 'key']) {
        if (bytesOf(tls[name])?.includes('-----BEGIN ') ?? name !== 'ca')
            continue;
        throw (0, errors_js_1.invalid)(`tls.${name} is not PEM text: pass the content of the file, such as readFileSync('${name}.pem')`);
    }
    if (!tls.cert !== !tls.key)
        throw (0, errors_js_1.invalid)(`tls.${tls.cert ? 'key' : 'cert'} is missing: pass both or neither`);
}
function readPem(variable, parse) {
    const path = process.env[variable];
    if (!path)
        throw (0, errors_js_1.invalid)(`${variable} is not set, but the other TLS variables require it`);
    try {
        const pem = (0, node_fs_1.readFileSync)(path);
        parse(pem);
        return pem;
    }
    catch (error) {
        throw (0, errors_js_1.invalid)(`${variable} is ${JSON.stringify(path)}, which is not a usable PEM file: ${(0, errors_js_1.messageOf)(error)}`);
    }
}
/** The settings for the coordinators of ASSENT_COORDINATORS. Undefined: plaintext. */
function tlsFromEnvironment() {
    const { env } = process;
    const hasCertificate = env.ASSENT_TLS_CERT_FILE || env.ASSENT_TLS_KEY_FILE;
    const servername = env.ASSENT_TLS_SERVER_NAME;
    if (!env.ASSENT_COORDINATORS || !(env.ASSENT_TLS_CA_FILE || hasCertificate || servername))
        return undefined;
    const parseCertificate = (pem) => new node_crypto_1.X509Certificate(pem.toString());
    const ca = readPem('ASSENT_TLS_CA_FILE', parseCertificate);
    if (!hasCertificate)
        return { ca, servername };
    const cert = readPem('ASSENT_TLS_CERT_FILE', parseCertificate);
    return { ca, servername, cert, key: readPem('ASSENT_TLS_KEY_FILE', (key) => (0, node_tls_1.createSecureContext)({ cert, key })) };
}
/** For Node's own TLS sockets. SNI must not carry an IP address. */
function socketOptions(endpoint, tls) {
    const name = tls.servername || (0, exports.hostOf)(endpoint);
    return {
        ca: bytesOf(tls.ca), cert: bytesOf(tls.cert), key: bytesOf(tls.key), servername: (0, node_net_1.isIP)(name) ? '' : name,
        checkServerIdentity: (_, certificate) => (0, node_tls_1.checkServerIdentity)(name, certificate),
    };
}
// gRPC has no option to omit SNI, and a made-up name makes the server log an error. If this has no effect, only
// Node's warning DEP0123 remains.
function omitAddressFromSni(secure) {
    (0, library_internals_js_1.editTlsOptions)(secure, (options) => {
        if (options.servername && (0, node_net_1.isIP)(options.servername))
            options.servername = '';
    });
}
/** For a gRPC channel. A Unix socket uses no TLS. */
function channelSecurity(endpoint, tls) {
    if (!tls || endpoint.startsWith('unix:'))
        return [grpc_js_1.credentials.createInsecure(), {}];
    const secure = grpc_js_1.credentials.createSsl(bytesOf(tls.ca), bytesOf(tls.key), bytesOf(tls.cert));
    omitAddressFromSni(secure);
    return [secure, tls.servername ? { 'grpc.ssl_target_name_override': tls.servername } : {}];
}

"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.hostOf = void 0;
exports.tlsFromOption = tlsFromOption;
exports.tlsFromEnvironment = tlsFromEnvironment;
exports.socketOptions = socketOptions;
// The TLS settings of connections to coordinators and agents.
const node_net_1 = require("node:net");
const node_tls_1 = require("node:tls");
const errors_js_1 = require("../values/errors.js");
const options_js_1 = require("../values/options.js");
const tls_files_js_1 = require("./tls-files.js");
const bytesOf = (pem) => pem === undefined ? pem : Buffer.from(pem);
/** The host of `host:port`, without the brackets of an IPv6 address. */
const hostOf = (endpoint) => endpoint.replace(/^\[|\]?:\d+$/g, '');
exports.hostOf = hostOf;
function fromBytes(tls) {
    (0, options_js_1.checkOptions)('tls', tls, { ca: 'any', cert: 'any', key: 'any', servername: 'string' });
    for (const name of ['ca', 'cert', 'key']) {
        if (bytesOf(tls[name])?.includes('-----BEGIN ') ?? name !== 'ca')
            continue;
        throw (0, errors_js_1.invalid)(`tls.${name} is not PEM text: pass the content of the file, such as readFileSync('${name}.pem')`);
    }
    if (!tls.cert !== !tls.key)
        throw (0, errors_js_1.invalid)(`tls.${tls.cert ? 'key' : 'cert'} is missing: pass both or neither`);
    return {
        read: () => ({ ca: bytesOf(tls.ca), cert: bytesOf(tls.cert), key: bytesOf(tls.key) }), servername: tls.servername,
    };
}
function fromFiles(tls) {
    (0, options_js_1.checkOptions)('tls', tls, { caFile: 'string', certFile: 'string', keyFile: 'string', servername: 'string' });
    const { read } = new tls_files_js_1.TlsFiles(['tls.caFile', tls.caFile], ['tls.certFile', tls.certFile], ['tls.keyFile', tls.keyFile]);
    return { read, servername: tls.servername };
}
/** Undefined: plaintext. */
function tlsFromOption(tls) {
    if (!tls)
        return undefined;
    return Object.hasOwn(tls, 'caFile') ? fromFiles(tls) : fromBytes(tls);
}
/** The settings for the coordinators of ASSENT_COORDINATORS. Undefined: plaintext. */
function tlsFromEnvironment() {
    const { env } = process;
    const file = (variable) => [variable, env[variable]];
    const files = [file('ASSENT_TLS_CA_FILE'), file('ASSENT_TLS_CERT_FILE'), file('ASSENT_TLS_KEY_FILE')];
    const servername = env.ASSENT_TLS_SERVER_NAME;
    if (!env.ASSENT_COORDINATORS || !(servername || files.some(([, path]) => path)))
        return undefined;
    return { read: new tls_files_js_1.TlsFiles(...files).read, servername };
}
/** For a new TLS socket. SNI must not carry an IP address. */
function socketOptions(endpoint, tls) {
    const name = tls.servername || (0, exports.hostOf)(endpoint);
    return {
        ...tls.read(), servername: (0, node_net_1.isIP)(name) ? '' : name,
        checkServerIdentity: (_, certificate) => (0, node_tls_1.checkServerIdentity)(name, certificate),
    };
}

"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.TlsFiles = void 0;
// The PEM files of a client, which are read again for each connection.
const node_crypto_1 = require("node:crypto");
const node_fs_1 = require("node:fs");
const node_path_1 = require("node:path");
const node_tls_1 = require("node:tls");
const errors_js_1 = require("../values/errors.js");
const warnings_js_1 = require("../values/warnings.js");
/** `check` throws unless the content is usable. `before` is the content at the last successful reading. */
function readPem([setting, path], before, check) {
    if (!path)
        throw (0, errors_js_1.invalid)(`${setting} is not set, but the other TLS settings require it`);
    try {
        const pem = (0, node_fs_1.readFileSync)(path);
        // OpenSSL accepts a bundle that ends in the middle of a later certificate.
        const cutShort = pem.lastIndexOf('-----BEGIN') > pem.lastIndexOf('-----END');
        if (before && cutShort && !pem.equals(before))
            throw new Error('it is incomplete');
        check(pem);
        return pem;
    }
    catch (error) {
        throw (0, errors_js_1.invalid)(`${setting} is ${JSON.stringify(path)}, which is not a usable PEM file: ${(0, errors_js_1.messageOf)(error)}`);
    }
}
const parseCertificate = (pem) => new node_crypto_1.X509Certificate(pem.toString());
const absolute = ([setting, path]) => [setting, path && (0, node_path_1.resolve)(path)];
class TlsFiles {
    #files;
    #good;
    #problem = '';
    /** Throws unless the files are usable. */
    constructor(ca, cert, key) {
        this.#files = [absolute(ca), absolute(cert), absolute(key)];
        this.read();
    }
    /** While the files are unusable, as in the middle of a replacement, it returns their last usable content. */
    read = () => {
        try {
            this.#good = this.#load();
            this.#problem = '';
        }
        catch (error) {
            if (!this.#good)
                throw error;
            const problem = (0, errors_js_1.messageOf)(error);
            if (problem !== this.#problem)
                (0, warnings_js_1.warn)(`the client keeps its previous certificates, because ${problem}`);
            this.#problem = problem;
        }
        return this.#good;
    };
    #load() {
        const [caFile, certFile, keyFile] = this.#files;
        const ca = readPem(caFile, this.#good?.ca, parseCertificate);
        if (!certFile[1] && !keyFile[1])
            return { ca };
        const cert = readPem(certFile, this.#good?.cert, parseCertificate);
        return { ca, cert, key: readPem(keyFile, this.#good?.key, (key) => {
                if (!parseCertificate(cert).checkPrivateKey((0, node_crypto_1.createPrivateKey)(key))) {
                    throw new Error(`it is not the key of ${JSON.stringify(certFile[1])}`);
                }
                (0, node_tls_1.createSecureContext)({ cert, key });
            }) };
    }
}
exports.TlsFiles = TlsFiles;

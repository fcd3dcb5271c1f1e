"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.RecordedRequest = exports.listenerOf = exports.CONNECTION_HEADERS = void 0;
const node_util_1 = require("node:util");
const errors_js_1 = require("../../values/errors.js");
const patch_js_1 = require("../../values/patch.js");
const hidden_header_js_1 = require("./hidden-header.js");
const peer_js_1 = require("./peer.js");
const BODY_BYTES_MAX = 16 << 20;
/** These describe one connection, and not the message. */
exports.CONNECTION_HEADERS = ['connection', 'keep-alive', 'transfer-encoding', 'expect', 'upgrade'];
const listenerOf = (server) => JSON.stringify(server.address());
exports.listenerOf = listenerOf;
class RecordedRequest {
    method;
    url;
    route;
    #headers;
    #request;
    #chunks = [];
    #bytes = 0;
    #complete = Promise.withResolvers();
    /** Call it before the first byte of the body has been parsed. */
    constructor(request, server) {
        this.#request = request;
        this.method = request.method;
        this.url = request.url;
        this.#headers = [...request.rawHeaders];
        this.route = { listener: (0, exports.listenerOf)(server), peer: (0, peer_js_1.describePeer)(request.socket), hops: 0 };
        (0, patch_js_1.patch)(request, 'push', (original, args) => {
            const [chunk] = args;
            if (node_util_1.types.isUint8Array(chunk) && (this.#bytes += chunk.length) <= BODY_BYTES_MAX)
                this.#chunks.push(chunk);
            else
                this.#complete.resolve(undefined);
            return original(...args);
        });
    }
    /** Names and values in turn. */
    headers(...except) {
        return (0, hidden_header_js_1.without)(this.#headers, [...exports.CONNECTION_HEADERS, 'content-length', ...except]);
    }
    /** Reads the rest of the body, which no handler of this worker can then use. */
    async body() {
        const request = this.#request;
        if (request.destroyed)
            this.#complete.resolve(undefined);
        request.once('close', () => { this.#complete.resolve(undefined); }).resume();
        await this.#complete.promise;
        if (this.#bytes > BODY_BYTES_MAX)
            throw (0, errors_js_1.invalid)(`its body has more than ${BODY_BYTES_MAX} bytes; send less`);
        if (!request.complete)
            throw new Error('it ended before its body was complete');
        if (request.rawTrailers.length > 0)
            throw (0, errors_js_1.invalid)('it has trailers; send them as headers');
        return Buffer.concat(this.#chunks);
    }
}
exports.RecordedRequest = RecordedRequest;

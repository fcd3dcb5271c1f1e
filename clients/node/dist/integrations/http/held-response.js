"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.HeldResponse = void 0;
const node_util_1 = require("node:util");
const patch_js_1 = require("../../values/patch.js");
const timers_js_1 = require("../../values/timers.js");
class HeldResponse {
    response;
    #ended = Promise.withResolvers();
    #end;
    #sendHead;
    #chunks = [];
    #status;
    /** Set by end(). Only an error can replace it. */
    #final;
    #complete = false;
    #state = 'holding';
    constructor(response) {
        this.response = response;
        this.#end = response.end.bind(response);
        this.#sendHead = response.writeHead.bind(response);
        const hold = (method, buffer) => {
            (0, patch_js_1.patch)(response, method, (original, args) => {
                const passes = this.#state === 'sending' || (this.#state === 'sent' && method === 'writeHead');
                return passes ? original(...args) : buffer(args) ?? response;
            });
        };
        // Handlers use these to decide whether they still have to respond.
        Object.defineProperties(response, {
            headersSent: { configurable: true, get: () => this.#status !== undefined },
            writableEnded: { configurable: true, get: () => this.#complete },
        });
        hold('flushHeaders', () => undefined);
        hold('writeHead', (args) => { this.#writeHead(args); });
        hold('write', (args) => {
            this.#write(args);
            return true;
        });
        hold('end', (args) => {
            this.#write(args);
            if (!this.#final || (this.#final.status < 400 && response.statusCode >= 400))
                this.#final = this.#written;
            this.#complete = true;
            this.#ended.resolve(undefined);
        });
    }
    /** Resolves when the handler has called end(). */
    get ended() { return this.#ended.promise; }
    get content() { return this.#final ?? this.#written; }
    get #written() {
        const { response } = this;
        return { status: response.statusCode, headers: { ...response.getHeaders() }, body: Buffer.concat(this.#chunks) };
    }
    /** Sends this response in place of any output of the handler. */
    send({ status, headers, body }) {
        const { response } = this;
        this.#state = 'sending';
        for (const name of ['headersSent', 'writableEnded'])
            Reflect.deleteProperty(response, name);
        for (const name of response.getHeaderNames())
            response.removeHeader(name);
        for (const [name, value] of Object.entries(headers))
            if (value !== undefined)
                response.setHeader(name, value);
        if (response.statusCode !== status)
            response.statusMessage = '';
        response.statusCode = status;
        // Middleware that runs after this one has already seen the response, and must not transform it again.
        Object.assign(response, { writeHead: this.#sendHead });
        this.#end(body);
        this.#state = 'sent';
    }
    #writeHead([status, ...rest]) {
        const { response } = this;
        response.statusCode = this.#status = this.#restartIfChanged(status);
        if (typeof rest[0] === 'string')
            response.statusMessage = rest[0];
        const headers = rest.find((argument) => typeof argument === 'object') ?? {};
        if (!Array.isArray(headers)) {
            for (const [name, value] of Object.entries(headers))
                response.setHeader(name, value);
            return;
        }
        const list = (Array.isArray(headers[0]) ? headers.flat() : headers);
        for (let i = 0; i < list.length; i += 2)
            response.appendHeader(list[i] ?? '', list[i + 1] ?? '');
    }
    #write(args) {
        const [chunk, encoding] = args;
        const { response } = this;
        if (this.#status !== response.statusCode && this.#state === 'holding')
            response.writeHead(response.statusCode);
        if (!this.#complete && node_util_1.types.isUint8Array(chunk))
            this.#chunks.push(Buffer.from(chunk));
        if (!this.#complete && typeof chunk === 'string') {
            this.#chunks.push(Buffer.from(chunk, typeof encoding === 'string' ? encoding : 'utf8'));
        }
        const callback = args.at(-1);
        if (typeof callback === 'function')
            (0, timers_js_1.nextTick)(callback);
    }
    /** A new status means that an error handler is replacing the response. */
    #restartIfChanged(status) {
        if (status !== this.#status)
            [this.#chunks, this.#complete] = [[], false];
        return status;
    }
}
exports.HeldResponse = HeldResponse;

"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.interceptFetch = interceptFetch;
// Adds the header to the calls of the global `fetch`. It follows their redirects itself, because `fetch` would send the
// header to any host.
const manual_call_js_1 = require("../../transaction/manual-call.js");
const outgoing_call_js_1 = require("../../transaction/outgoing-call.js");
const context_js_1 = require("../../values/context.js");
const hosts_js_1 = require("../../values/hosts.js");
const patch_js_1 = require("../../values/patch.js");
const receipts_js_1 = require("../../values/receipts.js");
const scope_js_1 = require("../../values/scope.js");
const acknowledge_js_1 = require("./acknowledge.js");
const caller_js_1 = require("./caller.js");
// As in the Fetch standard.
const REDIRECTS = [301, 302, 303, 307, 308];
const REDIRECTS_MAX = 20;
const BODY_HEADERS = ['content-encoding', 'content-language', 'content-length', 'content-location', 'content-type'];
const ORIGIN_HEADERS = ['authorization', 'cookie', 'host', 'proxy-authorization'];
const failure = (why) => new TypeError('fetch failed', { cause: new Error(why) });
const isStream = (body) => Symbol.asyncIterator in Object(body);
function firstHop(url, input, given) {
    const init = {};
    if (input instanceof Request) {
        for (const key of ['method', 'headers', 'signal', 'redirect', 'referrer', 'referrerPolicy']) {
            init[key] = Reflect.get(input, key);
        }
    }
    // Inherited members count too: `given` may be a Request.
    for (const key in given) {
        const value = Reflect.get(given, key);
        if (value !== undefined)
            init[key] = value;
    }
    return { url, input, init: { ...init, headers: new Headers(init.headers) } };
}
/** `spare` has the body of a Request that was passed to `fetch`. */
async function nextHop({ url: from, init }, status, location, spare) {
    const url = (0, hosts_js_1.parseUrl)(Buffer.from(location, 'latin1').toString(), from);
    if (!url || !/^https?:$/.test(url.protocol))
        throw failure('the target of a redirect is not an HTTP URL');
    if (status !== 303 && isStream(init.body))
        throw failure('a stream cannot be sent again');
    const headers = new Headers(init.headers);
    for (const name of [context_js_1.TRANSACTION_HEADER, receipts_js_1.CALL_HEADER])
        headers.delete(name);
    if (url.origin !== from.origin)
        for (const name of ORIGIN_HEADERS)
            headers.delete(name);
    const method = init.method?.toUpperCase() ?? 'GET';
    if (status === 303 ? method !== 'HEAD' : status < 303 && method === 'POST') {
        for (const name of BODY_HEADERS)
            headers.delete(name);
        return { url, input: url.href, init: { ...init, headers, method: 'GET', body: null } };
    }
    const body = init.body ?? (method === 'GET' ? null : await spare?.arrayBuffer());
    return { url, input: url.href, init: { ...init, headers, body } };
}
const locationOf = ({ status, headers }) => REDIRECTS.includes(status) ? headers.get('location') : null;
/** Undefined without an idempotency key, and for a body that can be read only once. */
async function identify({ url, input, init: { headers, method = 'GET', body } }) {
    const key = headers.get('idempotency-key');
    if (key === null || isStream(body))
        return undefined;
    const content = !body && input instanceof Request ? input.clone() : new Response(body);
    return (0, acknowledge_js_1.digestOf)(key, method, url.href).update(Buffer.from(await content.arrayBuffer())).digest('hex');
}
/** A receipt counts only if the application gets the whole reply. */
async function buffered(response) {
    if (!response.body)
        return response;
    const { status, statusText, headers, url, type } = response;
    return Object.defineProperties(new Response(await response.arrayBuffer(), { status, statusText, headers }), { url: { value: url }, type: { value: type } });
}
async function exchange(original, call, hop) {
    const { collected } = call;
    if (call.promoting)
        await call.promoting;
    if (collected)
        collected.request = await identify(hop);
    const headers = new Headers(hop.init.headers);
    headers.delete(receipts_js_1.CALL_HEADER);
    const added = call.headers(headers.get(context_js_1.TRANSACTION_HEADER) ?? undefined);
    for (const [name, value] of Object.entries(added))
        headers.set(name, value);
    let response = await (0, scope_js_1.within)({ intercepted: true }, () => original(hop.input, { ...hop.init, headers }));
    const receipt = response.headers.get(receipts_js_1.RECEIPT_HEADER) ?? '';
    if (collected && (0, receipts_js_1.readReceipt)(collected.id, receipt))
        response = await buffered(response);
    try {
        call.reply(response.status, receipt, locationOf(response) !== null);
    }
    catch (error) {
        response.body?.cancel().catch(patch_js_1.ignore);
        throw error;
    }
    return response;
}
async function send(original, tx, hop) {
    const { url, input, init } = hop;
    if (!(0, caller_js_1.isListed)(tx, url) || (0, manual_call_js_1.isManualCall)(tx, init.headers.get(receipts_js_1.CALL_HEADER)))
        return original(input, init);
    const call = new outgoing_call_js_1.OutgoingCall(tx, url.host, init.method ?? 'GET');
    if (input instanceof Request)
        (0, acknowledge_js_1.associate)(call, input); // Axios exposes only this.
    try {
        const response = await exchange(original, call, hop);
        (0, acknowledge_js_1.associate)(call, response);
        return response;
    }
    catch (error) {
        (0, acknowledge_js_1.associate)(call, error);
        throw error;
    }
    finally {
        call.close();
    }
}
async function follow(original, tx, url, input, init) {
    let hop = firstHop(url, input, init);
    if ((hop.init.redirect ?? 'follow') !== 'follow')
        return send(original, tx, hop);
    hop.init.redirect = 'manual';
    const spare = input instanceof Request && input.body && !hop.init.body ? input.clone() : undefined;
    for (let count = 0;; ++count) {
        const response = await send(original, tx, hop);
        const location = locationOf(response);
        if (location === null)
            return count > 0 ? Object.defineProperty(response, 'redirected', { value: true }) : response;
        response.body?.cancel().catch(patch_js_1.ignore);
        if (count === REDIRECTS_MAX)
            throw failure('redirect count exceeded');
        hop = await nextHop(hop, response.status, location, spare);
    }
}
function interceptFetch() {
    (0, patch_js_1.patch)(globalThis, 'fetch', (original, args) => {
        const [input, init] = args;
        const tx = (0, caller_js_1.callingTransaction)();
        const url = tx && (0, hosts_js_1.parseUrl)(input instanceof Request ? input.url : String(input));
        return tx && (0, caller_js_1.isListed)(tx, url) ? follow(original, tx, url, input, init) : original(...args);
    });
}

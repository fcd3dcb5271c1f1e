// Adds the header to the calls of the global `fetch`. It follows their redirects itself, because `fetch` would send the
// header to any host.
import {isManualCall} from '../../transaction/manual-call.js';
import {OutgoingCall} from '../../transaction/outgoing-call.js';
import type {Transaction} from '../../transaction/transaction.js';
import {TRANSACTION_HEADER} from '../../values/context.js';
import {parseUrl} from '../../values/hosts.js';
import {ignore, patch} from '../../values/patch.js';
import {CALL_HEADER, readReceipt, RECEIPT_HEADER} from '../../values/receipts.js';
import {within} from '../../values/scope.js';
import {associate, digestOf} from './acknowledge.js';
import {callingTransaction, isListed} from './caller.js';

type Input = string | URL | Request;

/** The arguments of one request. */
interface Hop {
  readonly url: URL;
  readonly input: Input;
  readonly init: RequestInit & {readonly headers: Headers};
}

// As in the Fetch standard.
const REDIRECTS = [301, 302, 303, 307, 308];
const REDIRECTS_MAX = 20;
const BODY_HEADERS = ['content-encoding', 'content-language', 'content-length', 'content-location', 'content-type'];
const ORIGIN_HEADERS = ['authorization', 'cookie', 'host', 'proxy-authorization'];

const failure = (why: string): Error => new TypeError('fetch failed', {cause: new Error(why)});

const isStream = (body: unknown): boolean => Symbol.asyncIterator in (Object(body) as object);

function firstHop(url: URL, input: Input, given: RequestInit | undefined): Hop {
  const init: Record<string, unknown> = {};
  if (input instanceof Request) {
    for (const key of ['method', 'headers', 'signal', 'redirect', 'referrer', 'referrerPolicy']) {
      init[key] = Reflect.get(input, key);
    }
  }
  // Inherited members count too: `given` may be a Request.
  for (const key in given) {
    const value: unknown = Reflect.get(given, key);
    if (value !== undefined) init[key] = value;
  }
  return {url, input, init: {...init, headers: new Headers((init as RequestInit).headers)}};
}

/** `spare` has the body of a Request that was passed to `fetch`. */
async function nextHop({url: from, init}: Hop, status: number, location: string, spare: Request | undefined):
  Promise<Hop> {
  const url = parseUrl(Buffer.from(location, 'latin1').toString(), from);
  if (!url || !/^https?:$/.test(url.protocol)) throw failure('the target of a redirect is not an HTTP URL');
  if (status !== 303 && isStream(init.body)) throw failure('a stream cannot be sent again');
  const headers = new Headers(init.headers);
  for (const name of [TRANSACTION_HEADER, CALL_HEADER]) headers.delete(name);
  if (url.origin !== from.origin) for (const name of ORIGIN_HEADERS) headers.delete(name);
  const method = init.method?.toUpperCase() ?? 'GET';
  if (status === 303 ? method !== 'HEAD' : status < 303 && method === 'POST') {
    for (const name of BODY_HEADERS) headers.delete(name);
    return {url, input: url.href, init: {...init, headers, method: 'GET', body: null}};
  }
  const body = init.body ?? (method === 'GET' ? null : await spare?.arrayBuffer());
  return {url, input: url.href, init: {...init, headers, body}};
}

const locationOf = ({status, headers}: Response): string | null =>
  REDIRECTS.includes(status) ? headers.get('location') : null;

/** Undefined without an idempotency key, and for a body that can be read only once. */
async function identify({url, input, init: {headers, method = 'GET', body}}: Hop): Promise<string | undefined> {
  const key = headers.get('idempotency-key');
  if (key === null || isStream(body)) return undefined;
  const content = !body && input instanceof Request ? input.clone() : new Response(body);
  return digestOf(key, method, url.href).update(Buffer.from(await content.arrayBuffer())).digest('hex');
}

/** A receipt counts only if the application gets the whole reply. */
async function buffered(response: Response): Promise<Response> {
  if (!response.body) return response;
  const {status, statusText, headers, url, type} = response;
  return Object.defineProperties(new Response(await response.arrayBuffer(), {status, statusText, headers}),
    {url: {value: url}, type: {value: type}});
}

async function exchange(original: typeof fetch, call: OutgoingCall, hop: Hop): Promise<Response> {
  const {collected} = call;
  if (call.promoting) await call.promoting;
  if (collected) collected.request = await identify(hop);
  const headers = new Headers(hop.init.headers);
  headers.delete(CALL_HEADER);
  const added = call.headers(headers.get(TRANSACTION_HEADER) ?? undefined);
  for (const [name, value] of Object.entries(added)) headers.set(name, value);
  let response = await within({intercepted: true}, () => original(hop.input, {...hop.init, headers}));
  const receipt = response.headers.get(RECEIPT_HEADER) ?? '';
  if (collected && readReceipt(collected.id, receipt)) response = await buffered(response);
  try {
    call.reply(response.status, receipt, locationOf(response) !== null);
  } catch (error) {
    response.body?.cancel().catch(ignore);
    throw error;
  }
  return response;
}

async function send(original: typeof fetch, tx: Transaction, hop: Hop): Promise<Response> {
  const {url, input, init} = hop;
  if (!isListed(tx, url) || isManualCall(tx, init.headers.get(CALL_HEADER))) return original(input, init);
  const call = new OutgoingCall(tx, url.host, init.method ?? 'GET');
  if (input instanceof Request) associate(call, input);  // Axios exposes only this.
  try {
    const response = await exchange(original, call, hop);
    associate(call, response);
    return response;
  } catch (error) {
    associate(call, error);
    throw error;
  } finally {
    call.close();
  }
}

async function follow(original: typeof fetch, tx: Transaction, url: URL, input: Input, init: RequestInit | undefined):
  Promise<Response> {
  let hop = firstHop(url, input, init);
  if ((hop.init.redirect ?? 'follow') !== 'follow') return send(original, tx, hop);
  hop.init.redirect = 'manual';
  const spare = input instanceof Request && input.body && !hop.init.body ? input.clone() : undefined;
  for (let count = 0; ; ++count) {
    const response = await send(original, tx, hop);
    const location = locationOf(response);
    if (location === null) return count > 0 ? Object.defineProperty(response, 'redirected', {value: true}) : response;
    response.body?.cancel().catch(ignore);
    if (count === REDIRECTS_MAX) throw failure('redirect count exceeded');
    hop = await nextHop(hop, response.status, location, spare);
  }
}

export function interceptFetch(): void {
  patch(globalThis, 'fetch', (original, args) => {
    const [input, init] = args as [Input, RequestInit | undefined];
    const tx = callingTransaction();
    const url = tx && parseUrl(input instanceof Request ? input.url : String(input));
    return tx && isListed(tx, url) ? follow(original as typeof fetch, tx, url, input, init) : original(...args);
  });
}

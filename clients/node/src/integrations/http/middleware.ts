// Middleware for Express and Fastify that runs a request as a join of its caller's transaction.
import {AsyncResource} from 'node:async_hooks';
import type {IncomingMessage, OutgoingHttpHeader, ServerResponse} from 'node:http';
import {join} from '../../api/join.js';
import type {Connections} from '../../branch/connections.js';
import type {Links} from '../../branch/links.js';
import {currentTransaction, type Transaction} from '../../transaction/transaction.js';
import {TRANSACTION_HEADER} from '../../values/context.js';
import {AssentError, type ErrorCode} from '../../values/errors.js';
import {checkOptions, type OptionTypes} from '../../values/options.js';
import {patch} from '../../values/patch.js';
import {CALL_HEADER, RECEIPT_HEADER} from '../../values/receipts.js';
import {unscoped} from '../../values/scope.js';
import {finishesWithin} from '../../values/time.js';
import {nextTurn} from '../../values/timers.js';
import {warn} from '../../values/warnings.js';
import {discardUnreadBody, fingerprintOf} from './fingerprint.js';
import {handOffOf} from './hand-off.js';
import {HeldResponse, type StoredResponse} from './held-response.js';
import {hideHeader, removeCallHeader, watchHeader} from './hidden-header.js';

export interface MiddlewareOptions {
  /** Whether a status below 500 fails the join. Default: 400 and above. */
  failsOn?: (status: number) => boolean;
  /** Pools to enlist in every join. Those of `client.attach` need not be listed. */
  connections?: Connections;
}

export type Middleware = (request: IncomingMessage, response: ServerResponse, next: () => unknown) => void;

/** For Fastify's `addHook('preHandler', ...)`. */
export type FastifyHook = (request: {readonly raw: IncomingMessage; readonly body?: unknown},
  reply: {readonly raw: ServerResponse}, done: () => void) => void;

const OPTIONS: OptionTypes<MiddlewareOptions> = {failsOn: 'function', connections: 'object'};
const STATUS: Partial<Record<ErrorCode, number>> = {
  INVALID_ARGUMENT: 400, ACCESS_DENIED: 403, NOT_ACTIVE: 409, ABORTED: 409, KEY_IN_USE: 409, ALREADY_JOINED: 410,
  KEY_MISMATCH: 422, UNSUPPORTED: 501, UNAVAILABLE: 503, LIMIT: 503, UNKNOWN_OUTCOME: 503,
};

// A request can pass the middleware twice, for example in the application and in a router.
const joined = new WeakSet<IncomingMessage>();
const watchedSockets = new WeakSet<IncomingMessage['socket']>();
const destroyListeners = new WeakMap<Transaction, () => void>();

class FailingResponse extends Error {
  constructor(readonly content: StoredResponse) { super(`the handler responded with status ${content.status}`); }
}

function responseFor(error: unknown): StoredResponse {
  if (error instanceof FailingResponse) return error.content;
  if (!(error instanceof AssentError)) warn('a joined request failed', error);
  const {code, message} = error instanceof AssentError ? error : new AssentError('INTERNAL', 'the handler failed');
  return {
    status: STATUS[code] ?? 500, headers: {'content-type': 'application/json'},
    body: Buffer.from(JSON.stringify({code, message})),
  };
}

// Express reports an exception that follows the response's headers only by destroying the socket. Unlike a
// disconnect, that happens in the scope of the join.
function onDestroyedByHandler({socket}: IncomingMessage, tx: Transaction, listener: () => void): void {
  destroyListeners.set(tx, listener);
  if (watchedSockets.has(socket)) return;
  watchedSockets.add(socket);
  patch(socket, 'destroy', (original, args) => {
    const current = currentTransaction();
    if (current) destroyListeners.get(current)?.();
    return original(...args);
  });
}

async function runHandler(tx: Transaction, request: IncomingMessage, held: HeldResponse, next: () => unknown):
  Promise<StoredResponse> {
  tx.enlistments.servesRequest = true;
  const {call, links} = tx.enlistments;
  // With the header, the handler can add work to the transaction that no savepoint of this call undoes.
  const onRead = (): void => { if (call) call.sawHeader = true; };
  removeCallHeader(request);
  if (!links.propagateTo.empty) hideHeader(request, onRead);
  else if (call) watchHeader(request, onRead);
  // Events come from the socket, so their listeners would run outside the transaction.
  const context = new AsyncResource('assent.request');
  patch(request, 'emit', (original, args) => context.runInAsyncScope(original, undefined, ...args));
  const destroyed = new Promise((_, reject) => {
    onDestroyedByHandler(request, tx, () => {
      reject(new AssentError('ABORTED', 'the handler failed after it had started its response'));
    });
  });
  const respond = async (): Promise<void> => {
    await Promise.all([next(), held.ended]);
    // Express takes up to two turns of the event loop to report an exception that follows the response.
    await nextTurn();
    await nextTurn();
  };
  const handled = Promise.race([destroyed, respond()]);
  if (!await finishesWithin(handled, tx.remainingMs)) {
    throw new AssentError('NOT_ACTIVE', "the handler did not respond before the transaction's deadline");
  }
  await handled;
  return held.content;
}

function forNodeHttp(links: Links, options: MiddlewareOptions): Middleware {
  checkOptions('middleware', options, OPTIONS);
  const {connections, failsOn = (status: number) => status >= 400} = options;
  const handOff = handOffOf(links);
  const serve = async (request: IncomingMessage & {originalUrl?: string}, held: HeldResponse, next: () => unknown,
    onReceipt: (receipt: OutgoingHttpHeader | undefined) => void): Promise<StoredResponse> => {
    if (handOff) await handOff.listen();
    const target = `${request.method ?? ''} ${request.originalUrl ?? request.url ?? ''}`;
    const key = request.headers['idempotency-key']?.toString();
    // Another service without a name may have the same route, and get the same key and body.
    const host = links.safeguards.on && !links.service ? ` ${request.headers.host ?? ''}` : '';
    const fingerprint = key && await fingerprintOf(request, target + host);
    const label = target.replace(/\?.*/s, '').replace(/[^ -~]/g, '?').slice(0, 128);
    const passOn = handOff && (async (holder: string, forMs: number): Promise<StoredResponse> => {
      const content = await handOff.passOn(request, held.response, holder, forMs);
      onReceipt(content.headers[RECEIPT_HEADER]);
      return content;
    });
    const call = request.headers[CALL_HEADER]?.toString();
    return join(links, request.headers[TRANSACTION_HEADER], async (tx) => {
      const content = await runHandler(tx, request, held, next);
      if (content.status >= 500 || failsOn(content.status)) throw new FailingResponse(content);
      if (!key && held.response.destroyed) {
        throw new AssentError('NOT_ACTIVE', 'the caller disconnected, and a retry would repeat the work: send an ' +
          'Idempotency-Key header');
      }
      return content;
    }, {connections, key, fingerprint, label, call, onReceipt}, {parks: true, passOn, host: request.headers.host});
  };
  return (request, response, next) => {
    if (joined.has(request)) {
      next();
    } else if (request.headers[TRANSACTION_HEADER] === undefined) {
      unscoped(next);
    } else {
      joined.add(request);
      response.once('finish', () => { discardUnreadBody(request); });
      const held = new HeldResponse(response);
      let receipt: OutgoingHttpHeader | undefined;
      unscoped(() => serve(request, held, next, (issued) => { receipt = issued; })).catch(responseFor)
        // It replaces any receipt that the handler has set, or has copied from another service.
        .then((content) => { held.send({...content, headers: {...content.headers, [RECEIPT_HEADER]: receipt}}); })
        .catch((error: unknown) => {
          warn('the response of a joined request could not be sent', error);
          response.destroy();
        });
    }
  };
}

export function middleware(links: Links, options: MiddlewareOptions): Middleware & FastifyHook {
  const handle = forNodeHttp(links, options);
  return (request: Parameters<Middleware | FastifyHook>[0], response: Parameters<Middleware | FastifyHook>[1],
    next: () => unknown) => {
    if (!('raw' in response)) {
      handle(request as IncomingMessage, response, next);
    } else {
      // Fastify keeps the parsed body, which the fingerprint needs, in its own object.
      const {raw, body} = request as Parameters<FastifyHook>[0];
      handle(body === undefined ? raw : Object.assign(raw, {body}), response.raw, next);
    }
  };
}

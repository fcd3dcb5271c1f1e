// Passes a request to the worker of node:cluster that keeps its transaction's sessions, over a Unix socket. That worker
// runs the whole application on it, including the authentication.
import {subscribe, unsubscribe} from 'node:diagnostics_channel';
import {once} from 'node:events';
import {lstatSync, mkdirSync, rmSync} from 'node:fs';
import http, {type IncomingMessage, type ServerResponse} from 'node:http';
import {tmpdir} from 'node:os';
import {join} from 'node:path';
import {buffer} from 'node:stream/consumers';
import {deserialize, serialize} from 'node:v8';
import type {Links} from '../../branch/links.js';
import {TRANSACTION_HEADER} from '../../values/context.js';
import {invalid} from '../../values/errors.js';
import {unscoped} from '../../values/scope.js';
import {finishesWithin} from '../../values/time.js';
import {warn} from '../../values/warnings.js';
import type {StoredResponse} from './held-response.js';
import {without} from './hidden-header.js';
import {presentPeer} from './peer.js';
import {CONNECTION_HEADERS, listenerOf, RecordedRequest, type Route} from './recorded-request.js';

const REQUEST_CHANNEL = 'http.server.request.start';
// Only the server on the Unix socket reads it.
const ROUTE_HEADER = 'assent-route';
// A parking without sessions ends with its last call, so the holder can change while a request is in flight.
const HOPS_MAX = 16;
const HEADER_BYTES_MAX = 1 << 20;

/** Only this user can access the directory, so no other user can send or receive a request. */
function socketOf(worker: string): string {
  if (!/^[\da-f]{16}$/.test(worker)) throw invalid(`${JSON.stringify(worker)} is not the id of a worker`);
  const user = process.getuid?.() ?? 0;
  const directory = join(tmpdir(), `assent-${user}`);
  mkdirSync(directory, {recursive: true, mode: 0o700});
  const found = lstatSync(directory);
  if (!found.isDirectory() || found.uid !== user || (found.mode & 0o077) !== 0) {
    throw invalid(`${directory} is not a directory that only this user can open; remove it, or set TMPDIR`);
  }
  return join(directory, `${worker}.sock`);
}

class HandOff {
  readonly #recorded = new WeakMap<IncomingMessage, RecordedRequest>();
  /** By address: the application's servers. */
  readonly #listeners = new Map<string, http.Server>();
  readonly #server = http.createServer({maxHeaderSize: HEADER_BYTES_MAX}, (...args) => { this.#receive(...args); });
  #listening: Promise<void> | undefined;

  constructor(readonly links: Links) {
    subscribe(REQUEST_CHANNEL, this.#record);
    links.activity.closed.addEventListener('abort', () => {
      unsubscribe(REQUEST_CHANNEL, this.#record);
      this.#server.close();
    });
  }

  /** Resolves when other workers can reach this one. Never rejects. */
  listen(): Promise<void> {
    return this.#listening ??= unscoped(() => this.#listen()).catch((error: unknown) => {
      warn('other workers cannot pass requests to this one, so transactions that need that will abort', error);
    });
  }

  /** `response` is that of `request`. The holder sees it if the caller disconnects. */
  async passOn(request: IncomingMessage, response: ServerResponse, holder: string, forMs: number):
    Promise<StoredResponse> {
    const recorded = this.#recorded.get(request);
    if (!recorded) throw invalid('it did not come from a server of node:http or node:https');
    if (recorded.route.hops === HOPS_MAX) throw new Error(`${HOPS_MAX} workers have already passed it on`);
    const stop = new AbortController();
    const reply = this.#send(recorded, holder, stop.signal);
    const gone = (): void => { stop.abort(); };
    response.once('close', gone);
    try {
      if (!await finishesWithin(reply, forMs)) gone();
      return await reply;
    } catch (error) {
      // Without a receipt, the caller's commit determines whether the holder's work had effects.
      if (response.destroyed) return {status: 503, headers: {}, body: Buffer.alloc(0)};
      throw error;
    } finally {
      response.off('close', gone);
    }
  }

  async #send(recorded: RecordedRequest, holder: string, signal: AbortSignal): Promise<StoredResponse> {
    const {method, url: path, route} = recorded;
    const socketPath = socketOf(holder);
    const body = await recorded.body();
    const headers = [...recorded.headers(ROUTE_HEADER), 'connection', 'close',
      ROUTE_HEADER, serialize({...route, hops: route.hops + 1}).toString('base64'),
      ...body.length > 0 || !/^(GET|HEAD)$/.test(method ?? '') ? ['content-length', String(body.length)] : []];
    const reply = await new Promise<IncomingMessage>((resolve, reject) => {
      http.request({socketPath, method, path, headers: headers as never, signal, agent: false,
        maxHeaderSize: HEADER_BYTES_MAX}, resolve).on('error', reject).end(body);
    });
    const kept = Object.entries(reply.headers).filter(([name]) => !CONNECTION_HEADERS.includes(name));
    return {status: reply.statusCode ?? 500, headers: Object.fromEntries(kept), body: await buffer(reply)};
  }

  async #listen(): Promise<void> {
    const path = socketOf(this.links.worker.process);
    // Without `exclusive`, the primary would own the socket.
    await once(this.#server.listen({path, exclusive: true}).unref(), 'listening');
    process.once('exit', () => { rmSync(path, {force: true}); });
  }

  readonly #record = (message: unknown): void => {
    const {request, server} = message as {request: IncomingMessage; server: http.Server};
    if (request.headers[TRANSACTION_HEADER] === undefined) return;
    const recorded = new RecordedRequest(request, server);
    this.#recorded.set(request, recorded);
    if (server !== this.#server && server.listening) this.#listeners.set(listenerOf(server), server);
  };

  #receive(request: IncomingMessage, response: ServerResponse): void {
    const recorded = this.#recorded.get(request);
    let server;
    try {
      const route = deserialize(Buffer.from(String(request.headers[ROUTE_HEADER]), 'base64')) as Route;
      server = this.#listeners.get(route.listener);
      if (!server || !recorded) throw invalid(`this worker has served no transaction at ${route.listener}`);
      recorded.route = route;
      presentPeer(request.socket, route.peer);
    } catch (error) {
      warn('a request from another worker was refused', error);
      response.destroy();
      return;
    }
    for (const all of [request.headers, request.headersDistinct]) Reflect.deleteProperty(all, ROUTE_HEADER);
    request.rawHeaders = without(request.rawHeaders, [ROUTE_HEADER]);
    server.emit('request', request, response);
  }
}

const byClient = new WeakMap<Links, HandOff>();

/** Undefined if the client parks no sessions, or has no other workers. */
export function handOffOf(links: Links): HandOff | undefined {
  if (!links.worker.hasSiblings || !links.safeguards.on || links.testMode) return undefined;
  if (!byClient.has(links)) byClient.set(links, new HandOff(links));
  return byClient.get(links);
}

// Sends the frequent calls to one coordinator over a direct connection, which takes a fraction of gRPC's CPU time.
// The connection is opened in the background; without it the calls use gRPC.
import {once} from 'node:events';
import {connect, type Socket} from 'node:net';
import {connect as connectTls} from 'node:tls';
import {status} from '@grpc/grpc-js';
import {ClientAnswer, ClientCall, DirectOffer, ErrorDetail} from '../../generated/messages.js';
import {ignore} from '../../values/patch.js';
import {unscoped} from '../../values/scope.js';
import type {Signal} from '../../values/signal.js';
import {Deadline} from '../../values/time.js';
import type {Method} from '../../wire/codec.js';
import {serviceError} from '../failure.js';
import {hostOf, socketOptions, type Tls} from '../tls.js';
import {DirectConnection} from './connection.js';
import {KIND} from './frames.js';

const FIELDS: Readonly<Record<string, keyof ClientCall & keyof ClientAnswer>> = {
  Begin: 'begin', Commit: 'commit', Rollback: 'rollback', ReportFinished: 'reportFinished', StartJoin: 'startJoin',
  FinishJoin: 'finishJoin', AwaitJoin: 'awaitJoin', AddBranch: 'addBranch',
};
const FIRST_BYTE = Buffer.of(0xA5);
const REQUEST_BYTES_MAX = 64 << 10;
// A program that runs one or two transactions gains nothing from another connection.
const CALLS_BEFORE_DIAL = 8;
const DIAL_TIMEOUT_MS = 2500;
const RETRY_MIN_MS = 1000;
const RETRY_MAX_MS = 600_000;

export class DirectRoute {
  #socket: Socket | undefined;
  #ready: DirectConnection | undefined;
  #calls = 0;
  #nextDial = new Deadline(0);
  #retryMs = RETRY_MIN_MS;
  #closed = false;

  /** `offer` gets a ticket over gRPC. `onLost` is called when an established connection ends. */
  constructor(readonly endpoint: string, readonly tls: Tls | undefined,
    readonly offer: (timeoutMs: number) => Promise<DirectOffer>, readonly onLost: () => void) {}

  get ready(): boolean { return this.#ready !== undefined; }

  /** Undefined: use gRPC. Rejects as a gRPC call does. */
  call<Reply>(method: Method<unknown, Reply>, request: Buffer, timeoutMs: number, signal?: Signal):
    Promise<Reply> | undefined {
    const field = FIELDS[method.name];
    if (!field || request.length > REQUEST_BYTES_MAX) return undefined;
    return this.#ready?.call(KIND.message, ClientCall.wrap(field, request), timeoutMs, signal).then((payload) => {
      const {error, [field]: reply} = readAnswer(payload);
      if (reply) return reply as Reply;
      throw serviceError(error?.code ?? status.INTERNAL, error?.message ?? 'invalid response: it is empty',
        error?.detail && ErrorDetail.encode(error.detail));
    });
  }

  /** A gRPC call has succeeded. `peer` is the address that it used. */
  noteCall(method: Method<unknown, unknown>, peer: string): void {
    if (!FIELDS[method.name] || ++this.#calls < CALLS_BEFORE_DIAL || this.#ready || this.#nextDial.left > 0) return;
    this.#nextDial = new Deadline(Infinity);
    void unscoped(() => this.#dial(peer)).catch(() => this.#socket?.destroy()).then(() => {
      this.#retryMs = this.#ready ? RETRY_MIN_MS : Math.min(2 * this.#retryMs, RETRY_MAX_MS);
      this.#nextDial = new Deadline(this.#retryMs);
    });
  }

  close(): void {
    this.#closed = true;
    this.#ready?.close('the client was closed');
    this.#socket?.destroy();
  }

  async #dial(peer: string): Promise<void> {
    const offer = await this.offer(DIAL_TIMEOUT_MS);
    if (this.#closed) return;
    const socket = await this.#connect(peer);
    const connection: DirectConnection = new DirectConnection(socket, () => {
      if (this.#ready !== connection) return;
      this.#ready = undefined;
      this.onLost();
    });
    await connection.call(KIND.hello, DirectOffer.encode(offer), DIAL_TIMEOUT_MS);
    if (!socket.destroyed) this.#ready = connection;
  }

  async #connect(peer: string): Promise<Socket> {
    const {endpoint, tls} = this;
    const path = /^unix:(.*)/.exec(endpoint)?.[1];
    const signal = AbortSignal.timeout(DIAL_TIMEOUT_MS);
    const socket = this.#socket =
      connect(path ? {path} : {host: hostOf(peer), port: Number(peer.split(':').at(-1)), noDelay: true});
    await once(socket.unref().on('error', ignore), 'connect', {signal});
    await new Promise((resolve) => socket.write(FIRST_BYTE, resolve));
    if (!tls || path) return socket;
    const secure = this.#socket = connectTls({...socketOptions(endpoint, tls), socket, minVersion: 'TLSv1.3'});
    await once(secure.on('error', ignore), 'secureConnect', {signal});
    return secure;
  }
}

function readAnswer(payload: Buffer): ClientAnswer {
  try {
    return ClientAnswer.decode(payload);
  } catch (error) {
    throw serviceError(status.INTERNAL, String(error));
  }
}

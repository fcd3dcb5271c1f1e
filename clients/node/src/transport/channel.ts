// A connection to one server, with a promise for each call.
import {Client, connectivityState, Metadata, type ServiceError} from '@grpc/grpc-js';
import {Offer} from '../generated/messages.js';
import {invalid} from '../values/errors.js';
import {ignore} from '../values/patch.js';
import type {Signal} from '../values/signal.js';
import {Interrupted} from '../values/time.js';
import {setImmediate} from '../values/timers.js';
import type {Draft, Method} from '../wire/codec.js';
import {DirectRoute} from './direct/route.js';
import {channelSecurity} from './grpc-credentials.js';
import type {Tls} from './tls.js';

export interface CallOptions {
  readonly timeoutMs: number;
  readonly signal?: Signal | undefined;
  /** Sent with the call, and replaced by the headers of its reply. */
  readonly headers?: Map<string, string> | undefined;
}

const MESSAGE_BYTES_MAX = 16 << 20;  // A reply has at most 12 MiB of results, plus framing.
const OPTIONS = {
  'grpc.max_receive_message_length': MESSAGE_BYTES_MAX,
  // This package does its own retries, because only it knows which are safe.
  'grpc.enable_retries': 0,
  'grpc.initial_reconnect_backoff_ms': 100,
  'grpc.max_reconnect_backoff_ms': 500,
  // A frozen host does not close its connections, so send keepalive pings while a call waits.
  'grpc.keepalive_time_ms': 1000,
  'grpc.keepalive_timeout_ms': 1500,
  'grpc.keepalive_permit_without_calls': 0,
};

export function checkEndpoint(option: string, endpoint: unknown): asserts endpoint is string {
  if (typeof endpoint === 'string' && (isHostAndPort(endpoint) || /^unix:./.test(endpoint))) return;
  throw invalid(`${option} is ${JSON.stringify(endpoint)}: use host:port, such as 127.0.0.1:7400, ` +
    'or unix:/path');
}

export function isHostAndPort(endpoint: string): boolean {
  const [, port] = /^(?:\[[^\]]+\]|[^\s:/=[\]]+):(\d+)$/.exec(endpoint) ?? [];
  return Number(port) > 0 && Number(port) < 65536 && !endpoint.startsWith('unix:');
}

const isLoopback = (endpoint: string): boolean => /^(localhost|127\.[\d.]+|\[::1\]):/.test(endpoint);

function usesProxy(endpoint: string): boolean {
  const {grpc_proxy, https_proxy, http_proxy} = process.env;
  return Boolean(grpc_proxy || https_proxy || http_proxy) && !isLoopback(endpoint) && !endpoint.startsWith('unix:');
}

const isPending = (state: connectivityState): boolean =>
  state === connectivityState.IDLE || state === connectivityState.CONNECTING;

/** Promises can settle inside the callback of node:http2 for a closed stream. A reset from there never returns if that
 * stream's half-close is still queued, as it can be with grpc-js 1.13. So the cancellation waits for the next turn. */
function cancelSoon(call: {cancel(): void}): void {
  setImmediate(() => { call.cancel(); });
}

export class Channel {
  readonly #client: Client;
  readonly #direct: DirectRoute | undefined;

  /** `onLost` is called when a direct connection to the server ends. */
  constructor(readonly endpoint: string, tls: Tls | undefined, onLost = ignore) {
    const [secure, options] = channelSecurity(endpoint, tls);
    this.#client = new Client(endpoint, secure,
      {...OPTIONS, ...options, ...(isLoopback(endpoint) && {'grpc.enable_http_proxy': 0})});
    if (usesProxy(endpoint)) return;
    this.#direct = new DirectRoute(endpoint, tls,
      (timeoutMs) => this.#unary(Offer, encode(Offer, {purpose: 'TRANSACTIONS'}), {timeoutMs}), onLost);
  }

  get isDirect(): boolean { return this.#direct?.ready === true; }

  /** Whether a call would wait for a connection. */
  get isConnecting(): boolean { return isPending(this.#client.getChannel().getConnectivityState(false)); }

  /** Rejects with gRPC's ServiceError, or Interrupted. */
  call<Request, Reply>(method: Method<Request, Reply>, request: Buffer, options: CallOptions): Promise<Reply> {
    const route = options.headers ? undefined : this.#direct;
    return route?.call(method, request, options.timeoutMs, options.signal) ?? this.#unary(method, request, options);
  }

  #unary<Request, Reply>(method: Method<Request, Reply>, request: Buffer,
    {timeoutMs, signal, headers}: CallOptions): Promise<Reply> {
    const metadata = new Metadata();
    for (const [name, value] of headers ?? []) metadata.set(name, value);
    return new Promise((resolve, reject) => {
      if (signal?.aborted) throw new Interrupted(signal.reason);
      const interrupt = (): void => {
        cancelSoon(call);
        reject(new Interrupted(signal?.reason));
      };
      const done = (error: ServiceError | null, reply?: Reply): void => {
        signal?.removeEventListener('abort', interrupt);
        if (error) {
          reject(error);
        } else {
          resolve(reply as Reply);
          this.#direct?.noteCall(method, call.getPeer());
        }
      };
      const call = this.#client.makeUnaryRequest(
        method.path, (bytes: Buffer) => bytes, (bytes) => method.reply.decode(bytes), request,
        metadata, {deadline: Date.now() + timeoutMs}, done);
      if (headers) {
        call.on('metadata', (answered) => {
          headers.clear();
          for (const [name, value] of Object.entries(answered.getMap())) headers.set(name, String(value));
        });
      }
      signal?.addEventListener('abort', interrupt);
    });
  }

  /** Ends with gRPC's ServiceError, or Interrupted. */
  async* stream<Request, Reply>(method: Method<Request, Reply>, request: Buffer,
    {timeoutMs, signal}: CallOptions): AsyncGenerator<Reply, void, void> {
    if (signal?.aborted) throw new Interrupted(signal.reason);
    const call = this.#client.makeServerStreamRequest(
      method.path, (bytes: Buffer) => bytes, (bytes) => method.reply.decode(bytes), request,
      new Metadata(), {deadline: Date.now() + timeoutMs});
    const interrupt = (): void => { cancelSoon(call); };
    signal?.addEventListener('abort', interrupt);
    try {
      for await (const part of call) yield part as Reply;
    } catch (error) {
      throw signal?.aborted ? new Interrupted(signal.reason) : error;
    } finally {
      signal?.removeEventListener('abort', interrupt);
      cancelSoon(call);
    }
  }

  /** Connects if necessary. False: the attempt is still in progress after `patienceMs`, and continues. True: it has
   * succeeded or failed; the next call reports a failure. */
  async dialled(patienceMs: number): Promise<boolean> {
    const channel = this.#client.getChannel();
    const until = Date.now() + patienceMs;
    for (;;) {
      const state = channel.getConnectivityState(true);
      if (!isPending(state)) return true;
      const changed = await new Promise<boolean>((resolve) => {
        channel.watchConnectivityState(state, until, (error) => { resolve(!error); });
      });
      if (!changed) return false;
    }
  }

  close(): void {
    this.#direct?.close();
    this.#client.close();
  }
}

/** Encodes a request once, so that a retry sends identical bytes. */
export const encode = <Request>(method: Method<Request, unknown>, request: Draft<Request>): Buffer =>
  method.request.encode(request);

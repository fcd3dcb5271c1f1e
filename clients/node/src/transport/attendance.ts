// Keeps an Attend call open, so that the coordinator detects the death of this process and rolls back its uncommitted
// transactions within seconds. The call has its own connection, because a gRPC channel would keep the process alive.
import {randomInt} from 'node:crypto';
import {connect, type ClientHttp2Session, type IncomingHttpHeaders} from 'node:http2';
import {connect as connectTo} from 'node:net';
import {unescape} from 'node:querystring';
import {status} from '@grpc/grpc-js';
import {Attend} from '../generated/messages.js';
import {clearInterval, clearTimeout, setImmediate, setInterval, setTimeout} from '../values/timers.js';
import {warn} from '../values/warnings.js';
import {socketOptions, type Tls} from './tls.js';

const AGAIN_AFTER_MS = 1000;
// The ping interval. A frozen host does not close its connections.
const ASKED_EVERY_MS = 1500;
// The limit on possible leaders. A dead node is retried until newer ones evict it.
const PLACES_MAX = 8;

const UNIX = 'unix:';

function dial(endpoint: string, tls: Tls | undefined): ClientHttp2Session {
  if (endpoint.startsWith(UNIX)) {
    return connect('http://localhost', {createConnection: () => connectTo(endpoint.slice(UNIX.length))});
  }
  return tls ? connect(`https://${endpoint}`, socketOptions(endpoint, tls)) : connect(`http://${endpoint}`);
}

// gRPC prefixes a message with five bytes: the compression flag (0) and the length.
function framed(message: Buffer): Buffer {
  const head = Buffer.alloc(5);
  head.writeUInt32BE(message.length, 1);
  return Buffer.concat([head, message]);
}

// The Attend call to one coordinator.
class Place {
  #session: ClientHttp2Session | undefined;
  #again: NodeJS.Timeout | undefined;
  #attends = false;
  #warned = false;
  /** The coordinator is too old to implement Attend. */
  useless = false;

  constructor(readonly endpoint: string, readonly client: number, readonly tls: Tls | undefined) {}

  attend(): void {
    if (this.#attends || this.useless) return;
    this.#attends = true;
    this.#call();
  }

  stop(): void {
    this.#attends = false;
    clearTimeout(this.#again);
    const session = this.#session;
    this.#session = undefined;
    session?.destroy();
  }

  #call(): void {
    const session = dial(this.endpoint, this.tls);
    this.#session = session;
    session.on('error', () => { /* The call ends with it. */ });
    session.unref();
    let answered: IncomingHttpHeaders = {};
    const call = session.request({':method': 'POST', ':path': Attend.path, 'content-type': 'application/grpc',
      te: 'trailers'});
    const hear = (headers: IncomingHttpHeaders): void => { answered = {...answered, ...headers}; };
    call.on('response', hear).on('trailers', hear).on('error', () => { /* 'close' follows. */ });
    let silent = false;
    const giveUp = (): void => { if (silent || session.connecting) session.destroy(); };
    const asking = setInterval(() => {
      // If the event loop was blocked, the ping's reply may have arrived meanwhile, and is read first.
      if (silent || session.connecting) setImmediate(giveUp);
      else silent = session.ping(() => { silent = false; });
    }, ASKED_EVERY_MS).unref();
    call.on('close', () => {
      clearInterval(asking);
      session.destroy();
      if (session === this.#session) this.#ended(answered);
    });
    call.resume();
    call.end(framed(Attend.request.encode({client: this.client})));
  }

  #ended({'grpc-status': code, 'grpc-message': message = 'access denied'}: IncomingHttpHeaders): void {
    this.#session = undefined;
    if (code === String(status.PERMISSION_DENIED) && !this.#warned) {
      this.#warned = true;
      warn(`Attend at coordinator ${this.endpoint}: ${unescape(String(message))}`);
    }
    if (code === undefined) {
      this.#again = setTimeout(() => { this.#call(); }, AGAIN_AFTER_MS).unref();
    } else {
      this.#attends = false;  // Denied, or not the leader: wait for the next Begin.
      this.useless = code === String(status.UNIMPLEMENTED);
    }
  }
}

// The clients with an Attend call. They deregister when the event loop becomes empty.
const attending = new Set<Attendance>();
const leaveAll = (): void => { for (const one of attending) void one.leave(); };

/** One Attend call for each leader. A cluster with several groups has several leaders. */
export class Attendance {
  /** The client id, which is sent with each Begin. */
  readonly client = randomInt(1, 2 ** 48 - 1);
  readonly #places = new Map<string, Place>();  // By endpoint, least recently used first.

  /** `goodbye` notifies the coordinators that this client leaves its transactions to others. `flush` precedes it. */
  constructor(readonly tls: Tls | undefined, readonly goodbye: (client: number) => Promise<unknown>,
    readonly flush: () => Promise<unknown>) {}

  /** Called when a transaction has begun at this endpoint. */
  attend(endpoint: string): void {
    const place = this.#places.get(endpoint) ?? new Place(endpoint, this.client, this.tls);
    this.#places.delete(endpoint);
    this.#places.set(endpoint, place);
    for (const [oldest, one] of this.#places) {
      if (this.#places.size <= PLACES_MAX) break;
      one.stop();
      this.#places.delete(oldest);
    }
    if (attending.size === 0) process.on('beforeExit', leaveAll);
    attending.add(this);
    place.attend();
  }

  async leave(): Promise<void> {
    if (!attending.delete(this)) return;
    if (attending.size === 0) process.off('beforeExit', leaveAll);
    await this.flush();
    if (![...this.#places.values()].every((one) => one.useless)) await this.goodbye(this.client);
    for (const one of this.#places.values()) one.stop();
    this.#places.clear();
  }
}

// Keeps a request as it has arrived, so that another worker can receive it after middleware has parsed its body.
import type {IncomingMessage} from 'node:http';
import type {Server} from 'node:net';
import {types} from 'node:util';
import {invalid} from '../../values/errors.js';
import {patch} from '../../values/patch.js';
import {without} from './hidden-header.js';
import {describePeer, type Peer} from './peer.js';

const BODY_BYTES_MAX = 16 << 20;

/** These describe one connection, and not the message. */
export const CONNECTION_HEADERS = ['connection', 'keep-alive', 'transfer-encoding', 'expect', 'upgrade'];

/** How a request has reached this server. */
export interface Route {
  /** The address at which the application's server listens, which is the same in all workers. */
  readonly listener: string;
  readonly peer: Peer;
  /** How many workers have passed it on. */
  readonly hops: number;
}

export const listenerOf = (server: Server): string => JSON.stringify(server.address());

export class RecordedRequest {
  readonly method: string | undefined;
  readonly url: string | undefined;
  route: Route;
  readonly #headers: string[];
  readonly #request: IncomingMessage;
  readonly #chunks: Uint8Array[] = [];
  #bytes = 0;
  readonly #complete = Promise.withResolvers<undefined>();

  /** Call it before the first byte of the body has been parsed. */
  constructor(request: IncomingMessage, server: Server) {
    this.#request = request;
    this.method = request.method;
    this.url = request.url;
    this.#headers = [...request.rawHeaders];
    this.route = {listener: listenerOf(server), peer: describePeer(request.socket), hops: 0};
    patch(request, 'push', (original, args) => {
      const [chunk] = args;
      if (types.isUint8Array(chunk) && (this.#bytes += chunk.length) <= BODY_BYTES_MAX) this.#chunks.push(chunk);
      else this.#complete.resolve(undefined);
      return original(...args);
    });
  }

  /** Names and values in turn. */
  headers(...except: string[]): string[] {
    return without(this.#headers, [...CONNECTION_HEADERS, 'content-length', ...except]);
  }

  /** Reads the rest of the body, which no handler of this worker can then use. */
  async body(): Promise<Buffer> {
    const request = this.#request;
    if (request.destroyed) this.#complete.resolve(undefined);
    request.once('close', () => { this.#complete.resolve(undefined); }).resume();
    await this.#complete.promise;
    if (this.#bytes > BODY_BYTES_MAX) throw invalid(`its body has more than ${BODY_BYTES_MAX} bytes; send less`);
    if (!request.complete) throw new Error('it ended before its body was complete');
    if (request.rawTrailers.length > 0) throw invalid('it has trailers; send them as headers');
    return Buffer.concat(this.#chunks);
  }
}

// Buffers an HTTP response, so that the caller receives it only after the join has finished.
import type {OutgoingHttpHeader, OutgoingHttpHeaders, ServerResponse} from 'node:http';
import {types} from 'node:util';
import {patch} from '../../values/patch.js';
import {nextTick} from '../../values/timers.js';

export interface StoredResponse {
  readonly status: number;
  readonly headers: OutgoingHttpHeaders;
  readonly body: Uint8Array;
}

export class HeldResponse {
  readonly #ended = Promise.withResolvers<undefined>();
  readonly #end: (body: Uint8Array) => void;
  readonly #sendHead: unknown;
  #chunks: Buffer[] = [];
  #status: number | undefined;
  /** Set by end(). Only an error can replace it. */
  #final: StoredResponse | undefined;
  #complete = false;
  #state: 'holding' | 'sending' | 'sent' = 'holding';

  constructor(readonly response: ServerResponse) {
    this.#end = response.end.bind(response);
    this.#sendHead = response.writeHead.bind(response);
    const hold = (method: string, buffer: (args: unknown[]) => unknown): void => {
      patch(response, method, (original, args) => {
        const passes = this.#state === 'sending' || (this.#state === 'sent' && method === 'writeHead');
        return passes ? original(...args) : buffer(args) ?? response;
      });
    };
    // Handlers use these to decide whether they still have to respond.
    Object.defineProperties(response, {
      headersSent: {configurable: true, get: () => this.#status !== undefined},
      writableEnded: {configurable: true, get: () => this.#complete},
    });
    hold('flushHeaders', () => undefined);
    hold('writeHead', (args) => { this.#writeHead(args); });
    hold('write', (args) => {
      this.#write(args);
      return true;
    });
    hold('end', (args) => {
      this.#write(args);
      if (!this.#final || (this.#final.status < 400 && response.statusCode >= 400)) this.#final = this.#written;
      this.#complete = true;
      this.#ended.resolve(undefined);
    });
  }

  /** Resolves when the handler has called end(). */
  get ended(): Promise<unknown> { return this.#ended.promise; }

  get content(): StoredResponse { return this.#final ?? this.#written; }

  get #written(): StoredResponse {
    const {response} = this;
    return {status: response.statusCode, headers: {...response.getHeaders()}, body: Buffer.concat(this.#chunks)};
  }

  /** Sends this response in place of any output of the handler. */
  send({status, headers, body}: StoredResponse): void {
    const {response} = this;
    this.#state = 'sending';
    for (const name of ['headersSent', 'writableEnded']) Reflect.deleteProperty(response, name);
    for (const name of response.getHeaderNames()) response.removeHeader(name);
    for (const [name, value] of Object.entries(headers)) if (value !== undefined) response.setHeader(name, value);
    if (response.statusCode !== status) response.statusMessage = '';
    response.statusCode = status;
    // Middleware that runs after this one has already seen the response, and must not transform it again.
    Object.assign(response, {writeHead: this.#sendHead});
    this.#end(body);
    this.#state = 'sent';
  }

  #writeHead([status, ...rest]: unknown[]): void {
    const {response} = this;
    response.statusCode = this.#status = this.#restartIfChanged(status as number);
    if (typeof rest[0] === 'string') response.statusMessage = rest[0];
    const headers = rest.find((argument) => typeof argument === 'object') ?? {};
    if (!Array.isArray(headers)) {
      for (const [name, value] of Object.entries(headers)) response.setHeader(name, value as OutgoingHttpHeader);
      return;
    }
    const list = (Array.isArray(headers[0]) ? headers.flat() : headers) as string[];
    for (let i = 0; i < list.length; i += 2) response.appendHeader(list[i] ?? '', list[i + 1] ?? '');
  }

  #write(args: unknown[]): void {
    const [chunk, encoding] = args;
    const {response} = this;
    if (this.#status !== response.statusCode && this.#state === 'holding') response.writeHead(response.statusCode);
    if (!this.#complete && types.isUint8Array(chunk)) this.#chunks.push(Buffer.from(chunk));
    if (!this.#complete && typeof chunk === 'string') {
      this.#chunks.push(Buffer.from(chunk, typeof encoding === 'string' ? encoding as BufferEncoding : 'utf8'));
    }
    const callback = args.at(-1);
    if (typeof callback === 'function') nextTick(callback as () => void);
  }

  /** A new status means that an error handler is replacing the response. */
  #restartIfChanged(status: number): number {
    if (status !== this.#status) [this.#chunks, this.#complete] = [[], false];
    return status;
  }
}

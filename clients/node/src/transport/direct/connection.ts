// Matches the calls on one direct connection with their replies, and detects an unresponsive server.
import type {Socket} from 'node:net';
import {status} from '@grpc/grpc-js';
import {DirectError} from '../../generated/messages.js';
import {isError} from '../../values/errors.js';
import type {Signal} from '../../values/signal.js';
import {Interrupted} from '../../values/time.js';
import {clearInterval, clearTimeout, setInterval, setTimeout} from '../../values/timers.js';
import {serviceError} from '../failure.js';
import {FrameReader, KIND, writeFrame, type Frame} from './frames.js';

const TICK_MS = 500;
// Silence is counted in ticks, so that a blocked event loop is not blamed on the server.
const PING_AT_TICK = 2;
const CLOSE_AT_TICK = 5;
const PING = writeFrame({kind: KIND.ping, id: 0, payload: Buffer.alloc(0)});

export class DirectConnection {
  readonly #calls = new Map<number, (result: Buffer | Error) => void>();
  readonly #reader = new FrameReader();
  #nextId = 0;  // The hello has id 0.
  #silentTicks = 0;
  #ticker: NodeJS.Timeout | undefined;
  #closed = false;

  constructor(readonly socket: Socket, readonly onClose: () => void) {
    socket.unref();  // A call's timer keeps the process alive.
    socket.on('data', (chunk: Buffer) => {
      this.#silentTicks = 0;
      try {
        for (const frame of this.#reader.read(chunk)) this.#take(frame);
      } catch (error) {
        this.close(String(error));
      }
    });
    socket.on('error', ({message}) => { this.close(message); });
    for (const event of ['end', 'close']) socket.on(event, () => { this.close('the server closed it'); });
  }

  /** Returns the reply's payload. Rejects with gRPC's ServiceError, or Interrupted. */
  call(kind: number, payload: Buffer, timeoutMs: number, signal?: Signal): Promise<Buffer> {
    return new Promise((resolve, reject) => {
      if (signal?.aborted) throw new Interrupted(signal.reason);
      const id = this.#nextId++;
      const end = (result: Buffer | Error): void => {
        this.#calls.delete(id);
        clearTimeout(timer);
        signal?.removeEventListener('abort', interrupt);
        if (isError(result)) reject(result);
        else resolve(result);
      };
      const interrupt = (): void => { end(new Interrupted(signal?.reason)); };
      const timer = setTimeout(() => {
        end(serviceError(status.DEADLINE_EXCEEDED, `no reply within ${timeoutMs} ms`));
      }, timeoutMs);
      if (kind === KIND.hello) timer.unref();
      signal?.addEventListener('abort', interrupt);
      this.#calls.set(id, end);
      this.#ticker ??= setInterval(() => { this.#tick(); }, TICK_MS).unref();
      this.socket.write(writeFrame({kind, id, payload}));
    });
  }

  /** The calls that are waiting fail, and may have taken effect. */
  close(why: string): void {
    if (this.#closed) return;
    this.#closed = true;
    clearInterval(this.#ticker);
    this.socket.destroy();
    this.onClose();
    for (const end of this.#calls.values()) end(serviceError(status.UNAVAILABLE, `the connection was lost: ${why}`));
  }

  #take({kind, id, payload}: Frame): void {
    if (kind === KIND.message || kind === KIND.hello) {
      this.#calls.get(id)?.(payload);
    } else if (kind === KIND.error || kind === KIND.end) {
      const {code, message, details} = DirectError.decode(payload);
      if (kind === KIND.end) this.close(message.toString());
      else this.#calls.get(id)?.(serviceError(code, message.toString(), details.length > 0 ? details : undefined));
    }
  }

  #tick(): void {
    if (this.#calls.size === 0) {
      clearInterval(this.#ticker);
      this.#ticker = undefined;
    } else if (++this.#silentTicks === PING_AT_TICK) {
      this.socket.write(PING);
    } else if (this.#silentTicks >= CLOSE_AT_TICK) {
      this.close('the server does not answer a ping');
    }
  }
}

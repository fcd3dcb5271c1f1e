// A digest of an HTTP request, which detects an idempotency key that is reused for another request.
import {createHash} from 'node:crypto';
import type {IncomingMessage} from 'node:http';
import {types} from 'node:util';
import {invalid} from '../../values/errors.js';

const BODY_BYTES_MAX = 1 << 20;

/** Reads the first bytes of the body, and puts them back for the handler. */
function peek(request: IncomingMessage, bytes: number): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    const closed = (): void => { reject(invalid('the request ended before its body was complete')); };
    const read = (): void => {
      const start = request.read(bytes) as Buffer | null;
      if (!start) return;
      request.off('readable', read).off('close', closed).unshift(start);
      resolve(start);
    };
    if (request.destroyed) closed();
    else request.on('readable', read).on('close', closed);
  });
}

async function bodyOf(request: IncomingMessage & {body?: unknown}): Promise<string | Uint8Array> {
  const {body = '', headers} = request;
  if (request.readableDidRead) {
    return types.isUint8Array(body) ? body :
      JSON.stringify(body, (_, value: unknown) => typeof value === 'bigint' ? String(value) : value);
  }
  const bytes = Math.min(Number(headers['content-length'] ?? 0), BODY_BYTES_MAX);
  // A retry of a multipart request may use another boundary.
  return bytes === 0 || headers['content-type']?.startsWith('multipart/') ? '' : peek(request, bytes);
}

export async function fingerprintOf(request: IncomingMessage, methodAndUrl: string): Promise<string> {
  return createHash('sha256').update(`${methodAndUrl}\n`).update(await bodyOf(request)).digest('hex');
}

/** Node.js discards the rest of a body only if none of it was read. Until then the connection accepts no request. */
export function discardUnreadBody(request: IncomingMessage): void {
  if (request.listenerCount('data') + request.listenerCount('readable') === 0) request.resume();
}

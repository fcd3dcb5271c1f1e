// Aborts a transaction that has called a listed host without the header. The channels report a request that can no
// longer be stopped, and are not used to add the header: undici reports a queued request in the context of its socket.
import {subscribe} from 'node:diagnostics_channel';
import type {ClientRequest, OutgoingHttpHeaders} from 'node:http';
import {TRANSACTION_HEADER} from '../../values/context.js';
import {invalid} from '../../values/errors.js';
import {parseUrl} from '../../values/hosts.js';
import {currentScope} from '../../values/scope.js';
import {callingTransaction, isListed} from './caller.js';
import {examined, targetOf} from './node-http.js';

/** Its headers are lines of text in undici 5, and an array of names and values later. */
interface UndiciRequest {
  readonly origin: string | URL;
  readonly method: string;
  readonly path: string;
  readonly headers: string | unknown[];
}

const HAS_HEADER = new RegExp(`(^|[\n,])${TRANSACTION_HEADER}[:,]`, 'i');

/** `missed` returns the target of a request without the header. */
function watch(channel: string, missed: (message: never) => URL | undefined): void {
  subscribe(channel, (message) => {
    const tx = callingTransaction();
    if (!tx || tx.enlistments.state.ended || currentScope()?.intercepted) return;
    const url = missed(message as never);
    if (!isListed(tx, url)) return;
    tx.enlistments.state.doom('CLIENT_ROLLBACK', invalid(`a call to ${url.host} was sent without the header ` +
      `${TRANSACTION_HEADER}, and commits independently: call that host directly with the global fetch or node:http, ` +
      'send tx.headers, or wrap the call in outside()'));
  });
}

export function watchMissedCalls(): void {
  watch('undici:request:create', ({request: {origin, method, path, headers}}: {request: UndiciRequest}) =>
    method === 'CONNECT' || HAS_HEADER.test(String(headers)) ? undefined :
      parseUrl(path.startsWith('/') ? String(origin) : path));
  watch('http.client.request.start', ({request}: {request: ClientRequest}) =>
    examined.has(request) || request.hasHeader(TRANSACTION_HEADER) ? undefined :
      targetOf(request, String(request.getHeader('host') ?? request.host)));
  // This client's own servers use gRPC, and may be on a listed host.
  watch('http2.client.stream.created', ({headers}: {headers: OutgoingHttpHeaders}) =>
    String(headers['content-type']).startsWith('application/grpc') ||
    Object.keys(headers).some((name) => name.toLowerCase() === TRANSACTION_HEADER) ? undefined :
      parseUrl(`${String(headers[':scheme'])}://${String(headers[':authority'] ?? headers.host)}`));
}

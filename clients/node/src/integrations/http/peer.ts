// The properties of a request's socket that an application can read, in a form that another worker can receive.
import {X509Certificate} from 'node:crypto';
import type {Socket} from 'node:net';
import {TLSSocket} from 'node:tls';

const PROPERTIES = ['remoteAddress', 'remotePort', 'remoteFamily', 'localAddress', 'localPort', 'encrypted',
  'authorized', 'authorizationError', 'servername', 'alpnProtocol'];

export interface Peer {
  readonly properties: Record<string, unknown>;
  /** By method of TLSSocket: its result. */
  readonly tls?: Record<string, unknown> & {readonly getPeerCertificate: {readonly raw?: Buffer}};
}

export function describePeer(socket: Socket): Peer {
  const properties = Object.fromEntries(PROPERTIES.map((name): [string, unknown] => [name, Reflect.get(socket, name)]));
  if (!(socket instanceof TLSSocket)) return {properties};
  return {properties, tls: {
    getPeerCertificate: socket.getPeerCertificate(true), getProtocol: socket.getProtocol(),
    getCipher: socket.getCipher(),
  }};
}

/** Makes the socket between two workers answer as the original one would. */
export function presentPeer(socket: Socket, {properties, tls}: Peer): void {
  const raw = tls?.getPeerCertificate.raw;
  const methods = Object.entries(tls ? {...tls, getPeerX509Certificate: raw && new X509Certificate(raw)} : {})
    .map(([name, result]): [string, unknown] => [name, () => result]);
  for (const [name, value] of [...Object.entries(properties), ...methods]) {
    Object.defineProperty(socket, name, {value, configurable: true, writable: true});
  }
}

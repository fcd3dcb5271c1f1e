// The TLS settings of connections to coordinators and agents.
import {isIP} from 'node:net';
import {checkServerIdentity, type ConnectionOptions} from 'node:tls';
import {credentials, type ChannelCredentials, type ChannelOptions} from '@grpc/grpc-js';
import {invalid} from './errors.js';
import {checkOptions} from './options.js';

/** PEM text, or the bytes of a PEM file: `ca: readFileSync('ca.pem')`. */
export interface TlsOptions {
  /** The CA certificates that verify the server. */
  ca: string | Uint8Array;
  /** The client's certificate and private key. */
  cert?: string | Uint8Array;
  key?: string | Uint8Array;
  /** The name to verify in the server's certificate. Default: the host of its address. */
  servername?: string;
}

// SNI must not carry an IP address, and gRPC cannot omit it. The certificate is still checked against the address.
const NO_NAME = 'assent.invalid';

const bytesOf = (pem: string | Uint8Array | undefined): Buffer | undefined =>
  pem === undefined ? pem : Buffer.from(pem);

/** The host of `host:port`, without the brackets of an IPv6 address. */
export const hostOf = (endpoint: string): string => endpoint.replace(/^\[|\]?:\d+$/g, '');

export function checkTls(tls: TlsOptions | undefined): void {
  if (!tls) return;
  checkOptions('tls', tls, {ca: 'any', cert: 'any', key: 'any', servername: 'string'});
  for (const name of ['ca', 'cert', 'key'] as const) {
    if (bytesOf(tls[name])?.includes('-----BEGIN ') ?? name !== 'ca') continue;
    throw invalid(`tls.${name} is not PEM text: pass the content of the file, such as readFileSync('${name}.pem')`);
  }
  if (!tls.cert !== !tls.key) throw invalid(`tls.${tls.cert ? 'key' : 'cert'} is missing: pass both or neither`);
}

/** For Node's own TLS sockets. */
export function socketOptions(endpoint: string, tls: TlsOptions): ConnectionOptions {
  const name = tls.servername || hostOf(endpoint);
  return {
    ca: bytesOf(tls.ca), cert: bytesOf(tls.cert), key: bytesOf(tls.key), servername: isIP(name) ? '' : name,
    checkServerIdentity: (_, certificate) => checkServerIdentity(name, certificate),
  };
}

/** For a gRPC channel. A Unix socket uses no TLS. */
export function channelSecurity(endpoint: string, tls: TlsOptions | undefined): [ChannelCredentials, ChannelOptions] {
  if (!tls || endpoint.startsWith('unix:')) return [credentials.createInsecure(), {}];
  const {servername, checkServerIdentity: check} = socketOptions(endpoint, tls);
  return [credentials.createSsl(bytesOf(tls.ca), bytesOf(tls.key), bytesOf(tls.cert), {checkServerIdentity: check}),
    {'grpc.ssl_target_name_override': servername || NO_NAME}];
}

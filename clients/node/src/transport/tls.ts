// The TLS settings of connections to coordinators and agents.
import {X509Certificate} from 'node:crypto';
import {readFileSync} from 'node:fs';
import {isIP} from 'node:net';
import {checkServerIdentity, createSecureContext, type ConnectionOptions} from 'node:tls';
import {credentials, type ChannelCredentials, type ChannelOptions} from '@grpc/grpc-js';
import {invalid, messageOf} from '../values/errors.js';
import {editTlsOptions} from '../values/library-internals.js';
import {checkOptions} from '../values/options.js';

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

function readPem(variable: string, parse: (pem: Buffer) => unknown): Buffer {
  const path = process.env[variable];
  if (!path) throw invalid(`${variable} is not set, but the other TLS variables require it`);
  try {
    const pem = readFileSync(path);
    parse(pem);
    return pem;
  } catch (error) {
    throw invalid(`${variable} is ${JSON.stringify(path)}, which is not a usable PEM file: ${messageOf(error)}`);
  }
}

/** The settings for the coordinators of ASSENT_COORDINATORS. Undefined: plaintext. */
export function tlsFromEnvironment(): TlsOptions | undefined {
  const {env} = process;
  const hasCertificate = env.ASSENT_TLS_CERT_FILE || env.ASSENT_TLS_KEY_FILE;
  const servername = env.ASSENT_TLS_SERVER_NAME;
  if (!env.ASSENT_COORDINATORS || !(env.ASSENT_TLS_CA_FILE || hasCertificate || servername)) return undefined;
  const parseCertificate = (pem: Buffer): unknown => new X509Certificate(pem.toString());
  const ca = readPem('ASSENT_TLS_CA_FILE', parseCertificate);
  if (!hasCertificate) return {ca, servername};
  const cert = readPem('ASSENT_TLS_CERT_FILE', parseCertificate);
  return {ca, servername, cert, key: readPem('ASSENT_TLS_KEY_FILE', (key) => createSecureContext({cert, key}))};
}

/** For Node's own TLS sockets. SNI must not carry an IP address. */
export function socketOptions(endpoint: string, tls: TlsOptions): ConnectionOptions {
  const name = tls.servername || hostOf(endpoint);
  return {
    ca: bytesOf(tls.ca), cert: bytesOf(tls.cert), key: bytesOf(tls.key), servername: isIP(name) ? '' : name,
    checkServerIdentity: (_, certificate) => checkServerIdentity(name, certificate),
  };
}

// gRPC has no option to omit SNI, and a made-up name makes the server log an error. If this has no effect, only
// Node's warning DEP0123 remains.
function omitAddressFromSni(secure: ChannelCredentials): void {
  editTlsOptions(secure, (options) => {
    if (options.servername && isIP(options.servername)) options.servername = '';
  });
}

/** For a gRPC channel. A Unix socket uses no TLS. */
export function channelSecurity(endpoint: string, tls: TlsOptions | undefined): [ChannelCredentials, ChannelOptions] {
  if (!tls || endpoint.startsWith('unix:')) return [credentials.createInsecure(), {}];
  const secure = credentials.createSsl(bytesOf(tls.ca), bytesOf(tls.key), bytesOf(tls.cert));
  omitAddressFromSni(secure);
  return [secure, tls.servername ? {'grpc.ssl_target_name_override': tls.servername} : {}];
}

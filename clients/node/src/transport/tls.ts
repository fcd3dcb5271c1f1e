// The TLS settings of connections to coordinators and agents.
import {isIP} from 'node:net';
import {checkServerIdentity, type ConnectionOptions} from 'node:tls';
import {invalid} from '../values/errors.js';
import {checkOptions} from '../values/options.js';
import {TlsFiles, type PemFile, type Pems} from './tls-files.js';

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

/** As TlsOptions, with the paths of PEM files. The client reads them again whenever it opens a connection. */
export interface TlsFileOptions {
  caFile: string;
  certFile?: string;
  keyFile?: string;
  servername?: string;
}

export interface Tls {
  /** Returns the certificates for a new connection. */
  readonly read: () => Pems;
  readonly servername: string | undefined;
}

const bytesOf = (pem: string | Uint8Array | undefined): Buffer | undefined =>
  pem === undefined ? pem : Buffer.from(pem);

/** The host of `host:port`, without the brackets of an IPv6 address. */
export const hostOf = (endpoint: string): string => endpoint.replace(/^\[|\]?:\d+$/g, '');

function fromBytes(tls: TlsOptions): Tls {
  checkOptions('tls', tls, {ca: 'any', cert: 'any', key: 'any', servername: 'string'});
  for (const name of ['ca', 'cert', 'key'] as const) {
    if (bytesOf(tls[name])?.includes('-----BEGIN ') ?? name !== 'ca') continue;
    throw invalid(`tls.${name} is not PEM text: pass the content of the file, such as readFileSync('${name}.pem')`);
  }
  if (!tls.cert !== !tls.key) throw invalid(`tls.${tls.cert ? 'key' : 'cert'} is missing: pass both or neither`);
  return {
    read: () => ({ca: bytesOf(tls.ca), cert: bytesOf(tls.cert), key: bytesOf(tls.key)}), servername: tls.servername,
  };
}

function fromFiles(tls: TlsFileOptions): Tls {
  checkOptions('tls', tls, {caFile: 'string', certFile: 'string', keyFile: 'string', servername: 'string'});
  const {read} = new TlsFiles(['tls.caFile', tls.caFile], ['tls.certFile', tls.certFile], ['tls.keyFile', tls.keyFile]);
  return {read, servername: tls.servername};
}

/** Undefined: plaintext. */
export function tlsFromOption(tls: TlsOptions | TlsFileOptions | undefined): Tls | undefined {
  if (!tls) return undefined;
  return Object.hasOwn(tls, 'caFile') ? fromFiles(tls as TlsFileOptions) : fromBytes(tls as TlsOptions);
}

/** The settings for the coordinators of ASSENT_COORDINATORS. Undefined: plaintext. */
export function tlsFromEnvironment(): Tls | undefined {
  const {env} = process;
  const file = (variable: string): PemFile => [variable, env[variable]];
  const files = [file('ASSENT_TLS_CA_FILE'), file('ASSENT_TLS_CERT_FILE'), file('ASSENT_TLS_KEY_FILE')] as const;
  const servername = env.ASSENT_TLS_SERVER_NAME;
  if (!env.ASSENT_COORDINATORS || !(servername || files.some(([, path]) => path))) return undefined;
  return {read: new TlsFiles(...files).read, servername};
}

/** For a new TLS socket. SNI must not carry an IP address. */
export function socketOptions(endpoint: string, tls: Tls): ConnectionOptions {
  const name = tls.servername || hostOf(endpoint);
  return {
    ...tls.read(), servername: isIP(name) ? '' : name,
    checkServerIdentity: (_, certificate) => checkServerIdentity(name, certificate),
  };
}

import { type ConnectionOptions } from 'node:tls';
import { type Pems } from './tls-files.js';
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
/** The host of `host:port`, without the brackets of an IPv6 address. */
export declare const hostOf: (endpoint: string) => string;
/** Undefined: plaintext. */
export declare function tlsFromOption(tls: TlsOptions | TlsFileOptions | undefined): Tls | undefined;
/** The settings for the coordinators of ASSENT_COORDINATORS. Undefined: plaintext. */
export declare function tlsFromEnvironment(): Tls | undefined;
/** For a new TLS socket. SNI must not carry an IP address. */
export declare function socketOptions(endpoint: string, tls: Tls): ConnectionOptions;

import { type ConnectionOptions } from 'node:tls';
import { type ChannelCredentials, type ChannelOptions } from '@grpc/grpc-js';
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
/** The host of `host:port`, without the brackets of an IPv6 address. */
export declare const hostOf: (endpoint: string) => string;
export declare function checkTls(tls: TlsOptions | undefined): void;
/** The settings for the coordinators of ASSENT_COORDINATORS. Undefined: plaintext. */
export declare function tlsFromEnvironment(): TlsOptions | undefined;
/** For Node's own TLS sockets. SNI must not carry an IP address. */
export declare function socketOptions(endpoint: string, tls: TlsOptions): ConnectionOptions;
/** For a gRPC channel. A Unix socket uses no TLS. */
export declare function channelSecurity(endpoint: string, tls: TlsOptions | undefined): [ChannelCredentials, ChannelOptions];

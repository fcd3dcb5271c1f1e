import { type ChannelCredentials } from '@grpc/grpc-js';
import type { Draft, Method } from './wire/codec.js';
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
export interface CallOptions {
    readonly timeoutMs: number;
    readonly signal?: AbortSignal | undefined;
    /** Go with the call, and are replaced by those of its answer. */
    readonly headers?: Map<string, string> | undefined;
}
/** How servers are spoken to. Without `tls` in clear text. */
export declare function makeCredentials(tls: TlsOptions | undefined): ChannelCredentials;
export declare function checkEndpoint(option: string, endpoint: unknown): asserts endpoint is string;
export declare class Channel {
    #private;
    readonly endpoint: string;
    constructor(endpoint: string, secure: ChannelCredentials, tls: TlsOptions | undefined);
    /** Rejects with gRPC's ServiceError, or Interrupted. */
    call<Request, Reply>(method: Method<Request, Reply>, request: Buffer, { timeoutMs, signal, headers }: CallOptions): Promise<Reply>;
    /** Ends with gRPC's ServiceError, or Interrupted. */
    stream<Request, Reply>(method: Method<Request, Reply>, request: Buffer, { timeoutMs, signal }: CallOptions): AsyncGenerator<Reply, void, void>;
    /** Dials if need be. False: after `patienceMs` it is still being dialled, which goes on. True: it is
     * connected, or could not be, which the next call says. */
    dialled(patienceMs: number): Promise<boolean>;
    close(): void;
}
/** The bytes of a request, made once: a repeated call is the very same. */
export declare const encode: <Request>(method: Method<Request, unknown>, request: Draft<Request>) => Buffer;

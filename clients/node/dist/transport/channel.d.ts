import { ignore } from '../values/patch.js';
import type { Signal } from '../values/signal.js';
import type { Draft, Method } from '../wire/codec.js';
import type { Tls } from './tls.js';
export interface CallOptions {
    readonly timeoutMs: number;
    readonly signal?: Signal | undefined;
    /** Sent with the call, and replaced by the headers of its reply. */
    readonly headers?: Map<string, string> | undefined;
}
export declare function checkEndpoint(option: string, endpoint: unknown): asserts endpoint is string;
export declare function isHostAndPort(endpoint: string): boolean;
export declare class Channel {
    #private;
    readonly endpoint: string;
    /** `onLost` is called when a direct connection to the server ends. */
    constructor(endpoint: string, tls: Tls | undefined, onLost?: typeof ignore);
    get isDirect(): boolean;
    /** Whether a call would wait for a connection. */
    get isConnecting(): boolean;
    /** Rejects with gRPC's ServiceError, or Interrupted. */
    call<Request, Reply>(method: Method<Request, Reply>, request: Buffer, options: CallOptions): Promise<Reply>;
    /** Ends with gRPC's ServiceError, or Interrupted. */
    stream<Request, Reply>(method: Method<Request, Reply>, request: Buffer, { timeoutMs, signal }: CallOptions): AsyncGenerator<Reply, void, void>;
    /** Connects if necessary. False: the attempt is still in progress after `patienceMs`, and continues. True: it has
     * succeeded or failed; the next call reports a failure. */
    dialled(patienceMs: number): Promise<boolean>;
    close(): void;
}
/** Encodes a request once, so that a retry sends identical bytes. */
export declare const encode: <Request>(method: Method<Request, unknown>, request: Draft<Request>) => Buffer;

import { ignore } from '../values/patch.js';
import type { Signal } from '../values/signal.js';
import type { Draft, Method } from '../wire/codec.js';
import type { Tls } from './tls.js';
export interface CallOptions {
    readonly timeoutMs: number;
    readonly signal?: Signal | undefined;
    /** Go with the call, and are replaced by those of its answer. */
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
    /** Dials if need be. False: after `patienceMs` it is still being dialled, which goes on. True: it is
     * connected, or could not be, which the next call says. */
    dialled(patienceMs: number): Promise<boolean>;
    close(): void;
}
/** The bytes of a request, made once: a repeated call is the very same. */
export declare const encode: <Request>(method: Method<Request, unknown>, request: Draft<Request>) => Buffer;

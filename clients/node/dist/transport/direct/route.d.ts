import { DirectOffer } from '../../generated/messages.js';
import type { Signal } from '../../values/signal.js';
import type { Method } from '../../wire/codec.js';
import { type Tls } from '../tls.js';
export declare class DirectRoute {
    #private;
    readonly endpoint: string;
    readonly tls: Tls | undefined;
    readonly offer: (timeoutMs: number) => Promise<DirectOffer>;
    readonly onLost: () => void;
    /** `offer` gets a ticket over gRPC. `onLost` is called when an established connection ends. */
    constructor(endpoint: string, tls: Tls | undefined, offer: (timeoutMs: number) => Promise<DirectOffer>, onLost: () => void);
    get ready(): boolean;
    /** Undefined: use gRPC. Rejects as a gRPC call does. */
    call<Reply>(method: Method<unknown, Reply>, request: Buffer, timeoutMs: number, signal?: Signal): Promise<Reply> | undefined;
    /** A gRPC call has succeeded. `peer` is the address that it used. */
    noteCall(method: Method<unknown, unknown>, peer: string): void;
    close(): void;
}

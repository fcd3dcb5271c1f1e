import type { Socket } from 'node:net';
import type { Signal } from '../../values/signal.js';
export declare class DirectConnection {
    #private;
    readonly socket: Socket;
    readonly onClose: () => void;
    constructor(socket: Socket, onClose: () => void);
    /** Returns the reply's payload. Rejects with gRPC's ServiceError, or Interrupted. */
    call(kind: number, payload: Buffer, timeoutMs: number, signal?: Signal): Promise<Buffer>;
    /** The calls that are waiting fail, and may have taken effect. */
    close(why: string): void;
}

import { type Connections } from '../branch/connections.js';
import type { Links } from '../branch/links.js';
import { Transaction } from '../transaction/transaction.js';
export interface JoinOptions<Own extends Connections = Connections> {
    connections?: Own;
    signal?: AbortSignal;
    /** Idempotency key, at most 256 bytes. If a join of this transaction has finished with the same key, the function
     * is skipped and a structured clone of the first result is returned. */
    key?: string;
    /** A digest of the request, at most 128 bytes. The same key with another fingerprint is refused. */
    fingerprint?: string;
    /** Names the join in the cause of an abort; at most 128 bytes. Default: the program's name. */
    label?: string;
    /** The request's header `assent-call`. It needs `onReceipt`. */
    call?: string | undefined;
    /** Receives the value of the response's header `assent-receipt`, before the join returns or throws. */
    onReceipt?: ((receipt: string) => unknown) | undefined;
}
/** The settings that a scope or the middleware adds to a join. */
export interface JoinStyle<T> {
    /** With safeguards, its sessions stay open for the transaction's next call. */
    readonly parks?: boolean;
    readonly resources?: readonly string[];
    /** The application's function, if `work` only wraps it. */
    readonly handler?: unknown;
    /** The header Host of the middleware's request. */
    readonly host?: string | undefined;
    /** Forwards the request to another worker of this server. */
    readonly passOn?: (holder: string, forMs: number) => Promise<T>;
}
type Work<T, Own extends Connections> = (tx: Transaction<Own>) => T | PromiseLike<T>;
export declare function join<T, Own extends Connections>(links: Links, header: unknown, work: Work<T, Own>, options: JoinOptions<Own>, style?: JoinStyle<T>): Promise<T>;
export {};

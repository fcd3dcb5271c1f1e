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
}
export declare function join<T, Own extends Connections>(links: Links, context: unknown, work: (tx: Transaction<Own>) => T | PromiseLike<T>, options: JoinOptions<Own>): Promise<T>;

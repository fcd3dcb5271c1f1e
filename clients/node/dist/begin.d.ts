import type { Links } from './links.js';
import { Transaction, type Connections } from './transaction.js';
export interface BeginOptions<Own extends Connections = Connections> {
    /** Shown by assentctl; at most 128 bytes. */
    label?: string;
    /** Your own name of this piece of business, such as `transfer-4711`; at most 128 bytes. Within an hour, a
     * transaction with a key that was committed does nothing again: `alreadyCommitted`. */
    clientKey?: string;
    /** Within which commit must be called; after it everything is rolled back. Default 60 s, at most 1 h. */
    timeoutMs?: number;
    /** Ends the work, and rolls back. Once commit was sent, it only ends the waiting, with
     * UnknownOutcomeError; the commit continues in the background. */
    signal?: AbortSignal;
    /** `3pc`: a majority of the agents decides, also when every coordinator is gone. It takes no connections of
     * one's own. Default: 2pc. */
    protocol?: '2pc' | '3pc';
    /** Connections of your own to work on, by resource, or pools that lend one: see `tx.connections`. */
    connections?: Own;
    /** The header of W3C Trace Context that names your span, to which the transaction belongs. */
    traceparent?: string;
}
export declare function begin<Own extends Connections>(links: Links, options: BeginOptions<Own>): Promise<Transaction<Own>>;

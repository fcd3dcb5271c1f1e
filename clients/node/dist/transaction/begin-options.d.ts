import { type Connections } from '../branch/connections.js';
export interface BeginOptions<Own extends Connections = Connections> {
    /** Shown by assentctl; at most 128 bytes. */
    label?: string;
    /** An idempotency key, such as `transfer-4711`; at most 128 bytes. For an hour after the commit, a transaction with
     * the same key does nothing and is `alreadyCommitted`. */
    clientKey?: string;
    /** The transaction is rolled back unless commit is called within this time. Default: 60 s; at most 1 h. */
    timeoutMs?: number;
    /** Cancels the work and rolls back. After Commit was sent it only cancels the wait, with UnknownOutcomeError; the
     * commit continues in the background. */
    signal?: AbortSignal;
    /** `3pc`: a majority of the agents decides, even without coordinators. It excludes `connections`. `parallel` is
     * deprecated, and means `2pc`. Default: 2pc. */
    protocol?: '2pc' | '3pc' | 'parallel';
    /** Connections or pools to enlist, by resource; see `tx.connections`. */
    connections?: Own;
    /** The W3C Trace Context header of the parent span. */
    traceparent?: string;
    /** Commits without PREPARE if one connection of pg does all the work. Some crashes then leave the outcome unknown
     * permanently. Default: the Client's option; without that, true only for attached sources and framework instances. */
    onePhase?: boolean;
    /** The transaction is its database's own until it needs a second one, or `tx.promote()`. Until then it has no
     * default timeout, gtrid or headers. Default: the Client's option, or false. */
    localFirst?: boolean;
    /** Committed transactions of this level are equivalent to a serial order over all databases. It applies to every
     * branch and join. A conflict aborts the transaction, so use `client.run`. */
    isolation?: 'serializable' | 'SERIALIZABLE';
}
export declare const DEFAULT_TIMEOUT_MS = 60000;
export declare function checkBeginValues(options: Omit<BeginOptions, 'isolation'>): void;
/** gRPC refuses to send other characters. The coordinator ignores a malformed value. */
export declare const traceparentOf: ({ traceparent }: Pick<BeginOptions, 'traceparent'>) => string | undefined;

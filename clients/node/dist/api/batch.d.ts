import type { Links } from '../branch/links.js';
import { type BatchRequest } from '../generated/messages.js';
import { type BeginOptions } from '../transaction/begin-options.js';
import type { BatchStatement } from '../transaction/transaction.js';
import { type Isolation } from '../values/options.js';
import { type Result } from '../values/rows.js';
import type { Draft } from '../wire/codec.js';
export interface ResourceStatement extends BatchStatement {
    resource: string;
}
export interface BatchOptions extends Pick<BeginOptions, 'label' | 'clientKey' | 'timeoutMs' | 'protocol' | 'traceparent'> {
    /** The isolation level in every database. Default: each database's default. */
    isolation?: Isolation;
    /** No new attempt starts after this time. Default: 30 s. */
    retryForMs?: number;
    /** After the batch was sent, it cancels only the wait, with UnknownOutcomeError. */
    signal?: AbortSignal;
}
export declare class BatchCall {
    #private;
    readonly links: Links;
    readonly request: Draft<BatchRequest>;
    readonly signal?: AbortSignal | undefined;
    readonly traceparent?: string | undefined;
    private constructor();
    static create(links: Links, statements: readonly ResourceStatement[], options: BatchOptions): Promise<BatchCall>;
    /** One attempt. Undefined: the key had already been committed. */
    run<Row>(): Promise<Result<Row>[] | undefined>;
    /** The error for the whole call, given that of its last attempt. */
    finalError(error: unknown): unknown;
}

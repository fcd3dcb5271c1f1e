import type { Links } from '../branch/links.js';
import { type BeginOptions } from '../transaction/begin-options.js';
import { Transaction } from '../transaction/transaction.js';
export type Snapshot = Pick<Transaction, 'gtrid' | 'execute' | 'executeBatch' | 'stream'>;
export type SnapshotOptions = Pick<BeginOptions, 'label' | 'timeoutMs' | 'signal' | 'traceparent'>;
/** `work` gets no scope: pools, frameworks and a surrounding transaction do not notice the snapshot. */
export declare function snapshot<T>(links: Links, resources: readonly string[], work: (view: Snapshot) => T | PromiseLike<T>, options: SnapshotOptions): Promise<T>;

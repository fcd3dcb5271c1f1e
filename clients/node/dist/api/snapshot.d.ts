import type { Links } from '../branch/links.js';
import { type BeginOptions } from '../transaction/begin-options.js';
import { Transaction } from '../transaction/transaction.js';
import type { Task } from '../values/scope.js';
export type Snapshot = Pick<Transaction, 'gtrid' | 'execute' | 'executeBatch' | 'stream'>;
export type SnapshotOptions = Pick<BeginOptions, 'label' | 'timeoutMs' | 'signal' | 'traceparent'>;
/** `work` gets no scope: pools, frameworks and a surrounding transaction do not notice the snapshot. */
export declare function snapshot<T>(links: Links, task: Task, resources: readonly string[], work: (view: Snapshot) => T | PromiseLike<T>, options: SnapshotOptions): Promise<T>;

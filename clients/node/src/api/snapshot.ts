// A read-only transaction that sees the same global transactions in all its databases.
import {inspect} from 'node:util';
import type {Links} from '../branch/links.js';
import {OwnBranches} from '../branch/own-branches.js';
import {obtain} from '../transaction/begin-calls.js';
import {checkBeginValues, type BeginOptions} from '../transaction/begin-options.js';
import {BeginPlan} from '../transaction/begin-plan.js';
import {NO_ISOLATION} from '../transaction/begin.js';
import {State} from '../transaction/state.js';
import {Transaction} from '../transaction/transaction.js';
import {invalid} from '../values/errors.js';
import {checkOptions, type OptionTypes} from '../values/options.js';
import {ignore} from '../values/patch.js';
import type {Task} from '../values/scope.js';
import {Deadline, Interrupted} from '../values/time.js';

export type Snapshot = Pick<Transaction, 'gtrid' | 'execute' | 'executeBatch' | 'stream'>;
export type SnapshotOptions = Pick<BeginOptions, 'label' | 'timeoutMs' | 'signal' | 'traceparent'>;

const OPTIONS: OptionTypes<SnapshotOptions> = {label: 'string', timeoutMs: 'any', signal: 'object', traceparent: 'any'};
const END_FOR_MS = 5000;

function check(resources: unknown, work: unknown, options: SnapshotOptions): void {
  if (!Array.isArray(resources) || resources.length === 0 || resources.some((name) => typeof name !== 'string')) {
    throw invalid(`snapshot: the resources are ${inspect(resources, {depth: 0})}; pass an array of at least one name`);
  }
  if (typeof work !== 'function') throw invalid('snapshot: write client.snapshot([resources], work, options)');
  checkOptions('snapshot', options, OPTIONS);
  checkBeginValues(options);
}

/** `work` gets no scope: pools, frameworks and a surrounding transaction do not notice the snapshot. */
export async function snapshot<T>(links: Links, task: Task, resources: readonly string[],
  work: (view: Snapshot) => T | PromiseLike<T>, options: SnapshotOptions): Promise<T> {
  check(resources, work, options);
  const {signal} = options;
  signal?.throwIfAborted();
  await links.reports.flush();  // The commit barrier waits for unreported branches.
  const obtained = await obtain(new BeginPlan(links, options, new Map(), resources), links.beginForMs, signal)
    .catch((error: unknown) => { throw error instanceof Interrupted ? error.reason : error; });
  const {gtrid, token, isolation} = obtained.begun.reply;
  const state = new State(gtrid, token, new Deadline(obtained.remainingMs), 'begun', signal);
  state.adopt(obtained);
  task.deadline = state.deadline;
  const tx = new Transaction(state, {...links, commitForMs: Math.min(links.commitForMs, END_FOR_MS)},
    new OwnBranches());
  tx.enlistments.reached = true;
  try {
    if (isolation !== 'SNAPSHOT') throw invalid(NO_ISOLATION);
    const result = await work(
      {gtrid, execute: tx.execute.bind(tx), executeBatch: tx.executeBatch.bind(tx), stream: tx.stream.bind(tx)});
    // Commit only frees the sessions: a read that has returned is valid whatever the outcome.
    await tx.commit().catch(ignore);
    return result;
  } finally {
    await tx.close();
  }
}

// Runs a scope as savepoints in the enclosing transaction.
import {currentLevel, Level} from '../../branch/level.js';
import type {BeginOptions} from '../../transaction/begin-options.js';
import type {Transaction} from '../../transaction/transaction.js';
import {AssentError} from '../../values/errors.js';
import {within} from '../../values/scope.js';
import {Deadline} from '../../values/time.js';
import type {Body, Participant} from './frameworks.js';
import {Members} from './members.js';

export async function runNested<T>(tx: Transaction, participants: readonly Participant[], work: Body<T>,
  {signal, timeoutMs}: Pick<BeginOptions, 'signal' | 'timeoutMs'> = {}): Promise<T> {
  const {operations, state} = tx.enlistments;
  const deadline = new Deadline(timeoutMs || Infinity);
  const checkLimits = (): void => {
    signal?.throwIfAborted();
    if (deadline.left === 0) throw new AssentError('ABORTED', 'the nested scope took longer than timeoutMs');
  };
  const run = async (): Promise<T> => {
    const level = new Level(state, currentLevel(state));
    for (const {framework} of participants) if (framework.flushEnclosing) await framework.flushEnclosing();
    return within({level}, () => new Members(participants, work, level).workNested(tx, level, checkLimits));
  };
  // As an operation it prevents the commit while it runs. Its failure must not.
  const [settled] = await operations.run('a nested scope', () => Promise.allSettled([run()]));
  if (settled.status === 'rejected') throw settled.reason;
  return settled.value;
}

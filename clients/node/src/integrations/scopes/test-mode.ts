// Scopes in the test mode. Each framework commits by itself, and a nested scope is the framework's nested transaction.
import {inspect} from 'node:util';
import {isolationIn} from '../../branch/guards/sql.js';
import type {Level} from '../../branch/level.js';
import type {Stage} from '../../transaction/member.js';
import {otherModes} from '../../transaction/nested-member.js';
import type {Transaction} from '../../transaction/transaction.js';
import {invalid} from '../../values/errors.js';
import {ignore} from '../../values/patch.js';
import {currentScope, within} from '../../values/scope.js';
import {frameworkOf, type Body, type Participant} from './frameworks.js';

interface Open {
  /** As the first scope has named it. */
  readonly participant: Participant;
  readonly transaction: Promise<object>;
}

/** By resource: the frameworks' transactions of a level, or of the outermost scope. */
const opened = new WeakMap<Level | Transaction, Map<string, Open>>();

function openIn(owner: Level | Transaction): Map<string, Open> {
  const open = opened.get(owner) ?? new Map<string, Open>();
  opened.set(owner, open);
  return open;
}

function modesOf({options}: Participant): {isolation: string | undefined; readOnly: boolean} {
  const text = inspect(options).replace(/([a-z])([A-Z])/g, '$1 $2');
  return {isolation: isolationIn(text), readOnly: /read only(: true|')/i.test(text)};
}

function checkFits(inner: Participant, outer: Participant): void {
  if (inner.source !== outer.source) {
    throw invalid(`scope: in the test mode, a nested scope needs the enclosing scope's source for ${inner.resource}`);
  }
  const [wanted, given] = [modesOf(inner), modesOf(outer)];
  if ((wanted.isolation ?? given.isolation) !== given.isolation || (wanted.readOnly && !given.readOnly)) {
    throw otherModes(inner.resource);
  }
}

/** Runs `work` in the framework's transaction for this level. */
async function runIn(tx: Transaction, level: Level | undefined, participant: Participant,
  work: (transaction: object) => Promise<void>, committed: () => boolean): Promise<unknown> {
  const outer = level && enclosing(tx, level.parent, participant);
  if (outer) checkFits(participant, outer.participant);
  const framework = outer ? frameworkOf(participant.resource, await outer.transaction, true) : participant.framework;
  const opening = {resource: participant.resource, stage: 'opening' as Stage};
  const staged = async (transaction: object): Promise<void> => {
    opening.stage = 'running';
    participant.onOpen?.(transaction);
    await work(transaction).catch((error: unknown) => {
      opening.stage = 'threw';
      throw error;
    });
    opening.stage = 'returned';
  };
  return within({opening}, async () => await framework.run(staged, outer ? undefined : participant.options, committed));
}

/** If the enclosing level has not named the resource, it gets a transaction that stays open until the level ends. */
function enclosing(tx: Transaction, level: Level | undefined, participant: Participant): Open {
  if (level?.ended) return enclosing(tx, level.parent, participant);
  const all = openIn(level ?? tx);
  const found = all.get(participant.resource);
  if (found) return found;
  const [begun, ended] = [Promise.withResolvers<object>(), Promise.withResolvers<boolean>()];
  const finished = runIn(tx, level, participant, async (transaction) => {
    begun.resolve(transaction);
    if (!await ended.promise) throw invalid('the enclosing scope was rolled back');
  }, () => true);
  finished.catch(begun.reject);
  if (level) {
    level.onEnd(async () => {
      ended.resolve(!level.failure);
      await finished.catch(ignore);
    });
  } else {
    void tx.hooks.committed().then(ended.resolve);
    tx.hooks.add(() => finished);
  }
  const open = {participant, transaction: begun.promise};
  all.set(participant.resource, open);
  return open;
}

/** `check` throws if the scope may not commit. */
export async function runPlainly<T>(tx: Transaction, level: Level | undefined, participants: readonly Participant[],
  body: Body<T>, check: () => void): Promise<T> {
  for (const {resource} of participants) tx.enlistments.named.add(resource);
  const named = (resource: string): boolean => participants.some((one) => one.resource === resource);
  // The function may also use the transaction objects of enclosing scopes.
  const inherited = [...level ? openIn(level.parent ?? tx).values() : []].map(({participant}) => participant);
  const readOnly = [...currentScope()?.readOnly ?? [],
    ...participants.filter((one) => modesOf(one).readOnly).map(({resource}) => resource)];
  const transactions: Record<string, object> = {};
  let result: T | undefined;
  let committed = false;
  const nest = async ([participant, ...others]: readonly Participant[]): Promise<void> => {
    if (!participant) {
      result = await within({readOnly}, () => body(transactions, tx));
      check();
      committed = true;
      return;
    }
    const {resource} = participant;
    const callback = {returned: false};
    await runIn(tx, level, participant, async (transaction) => {
      const first = level && enclosing(tx, level.parent, participant).participant;
      openIn(level ?? tx).set(resource, {participant: first ?? participant, transaction: Promise.resolve(transaction)});
      if (named(resource)) transactions[resource] = transaction;
      await nest(others);
      callback.returned = true;
    }, () => committed);
    if (!callback.returned) throw invalid(`scope: the transaction on ${resource} has ended early`);
  };
  await nest([...inherited.filter(({resource}) => !named(resource)), ...participants]);
  return result as T;
}

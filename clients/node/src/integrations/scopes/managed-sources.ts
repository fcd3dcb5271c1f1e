// Starts to observe a source: its pool, and its framework's own transactions.
import type {Links} from '../../branch/links.js';
import {invalid} from '../../values/errors.js';
import {hasPlainTransactions} from '../pools/plain-transactions.js';
import {noteBatchedQueries} from '../pools/request-reads.js';
import type {SharedPool} from '../pools/shared-pool.js';
import {hasCheckouts, manage, sharedPoolOf} from '../pools/sources.js';
import type {Framework, Participant} from './frameworks.js';
import {intercept, isIntercepted} from './own-transactions.js';
import {isolatePrismaArrays} from './transaction-methods.js';

/** Returns the source's pool, unless the framework hides it. */
export function manageSource(links: Links, source: object, framework: Framework): SharedPool | undefined {
  // Tests may pass mocks, and their own transactions.
  if (links.testMode && (!links.safeguards.on || framework.inTransaction)) return undefined;
  const pool = framework.owner && manage(framework.owner);
  intercept(source, framework);
  if (!links.safeguards.on) return pool;
  isolatePrismaArrays();
  if (framework.kind === 'prisma') noteBatchedQueries();
  if (pool) pool.safeguards = true;
  return pool;
}

/** A transaction that has begun before its source was observed has left no mark, and may enclose the scope. */
export function checkFirstUse({resource, source, framework}: Participant): void {
  const {owner, kind} = framework;
  if (kind === 'mikro-orm') return;  // Each request may have a new fork, and a scope cannot open inside its context.
  const unseen = owner && sharedPoolOf(owner)?.managed === false ? hasCheckouts(owner) :
    !isIntercepted(source, framework) && hasPlainTransactions();
  if (!unseen) return;
  throw invalid(`scope: the source for ${resource} is already in use, so Assent cannot tell whether this scope is ` +
    'inside one of its transactions: pass the source to client.manage when you create it');
}

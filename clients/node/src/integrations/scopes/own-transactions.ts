// Decides how a framework's own transaction runs. With safeguards, one that has a function and begins inside a scope is
// a nested scope. Any other runs as usual, and marks its context.
import {Savepoints} from '../../branch/savepoints.js';
import type {Enlistments} from '../../transaction/enlistments.js';
import type {Opening} from '../../transaction/member.js';
import type {Transaction} from '../../transaction/transaction.js';
import {invalid} from '../../values/errors.js';
import {can, type Method} from '../../values/patch.js';
import {currentScope, type Scope} from '../../values/scope.js';
import {runningScope} from '../pools/bypass.js';
import {expectManualTransaction, runPlainTransaction} from '../pools/plain-transactions.js';
import {sharedPoolOf} from '../pools/sources.js';
import {frameworkOf, type Framework, type Participant} from './frameworks.js';
import {runNested} from './nested.js';
import {METHODS, type Call} from './transaction-methods.js';

type Named = Omit<Participant, 'framework'>;

const intercepted = new WeakSet();
/** By transaction object: the scope that has last received it. */
const opened = new WeakMap<object, {readonly tx: object | undefined; readonly participant: Participant}>();
/** By level or transaction: settles when the transactions that its code has begun have ended. */
const turns = new WeakMap<object, Promise<unknown>>();

const isOpening = (scope: Scope | undefined): boolean => (scope?.opening as Opening | undefined)?.stage === 'opening';

/** Row locks do not separate transactions on one session, so those of one level run in turn. `on` is the object on
 * which the framework begins it. */
function nest({tx, level, enlistments}: Scope<Enlistments>, named: Named, on: object, work: Method): Promise<unknown> {
  const {resource} = named;
  const framework = frameworkOf(resource, on, enlistments.links.testMode, true);
  const run = (): Promise<unknown> => runNested(tx as Transaction, [withSavepoints({...named, framework})], (all) => {
    const result = work(all[resource]);
    if (framework.kind !== 'knex' || can(result, 'then')) return result;
    throw invalid("inside client.scope, the function of Knex's transaction() must return a promise");
  });
  const result = turns.get(level ?? tx)?.then(run) ?? run();
  turns.set(level ?? tx, Promise.allSettled([result]));
  return result.then();  // Its rejection is still unhandled.
}

/** A call on a transaction object. */
function routeSavepoint(transaction: object, {work, options, proceed}: Call): unknown {
  const scope = runningScope();
  const owner = opened.get(transaction);
  if (!scope || owner?.tx !== scope.tx || isOpening(scope) || typeof work !== 'function') return proceed(work);
  const {participant} = owner;
  // Only a fork of MikroORM leads to the entities of its transaction, and only MikroORM's savepoints have options.
  return participant.framework.kind === 'mikro-orm' ?
    nest(scope, {...participant, options: options as object | undefined}, transaction, work as Method) :
    nest(scope, participant, participant.source, work as Method);
}

/** Makes the savepoints of its transaction object cover all databases. */
export const withSavepoints = (participant: Participant): Participant => ({...participant, onOpen: (transaction) => {
  if (!opened.has(transaction) && !intercepted.has(transaction)) {
    METHODS[participant.framework.kind].transaction?.(transaction, (call) => routeSavepoint(transaction, call));
  }
  opened.set(transaction, {tx: currentScope()?.tx, participant});
}});

/** The resource under which the scope uses this source, or another one on the same pool. */
function resourceOf({objects, enlistments}: Scope<Enlistments>, source: object, {owner}: Framework):
  string | undefined {
  const named = objects?.get(source);
  if (named || !owner) return named?.resource;
  const pool = sharedPoolOf(owner);
  return [...enlistments.members].find(([, one]) => one instanceof Savepoints && one.branch.held.source === pool)?.[0];
}

/** A call on a source. */
function route(source: object, framework: Framework, call: Call): unknown {
  const {work, options, receiver = source, parent, proceed} = call;
  if (parent) return routeSavepoint(parent, call);
  const scope = runningScope();
  if (isOpening(scope)) return proceed(work);  // The scope itself is calling.
  if (typeof work !== 'function') {
    expectManualTransaction();
    return proceed(work);
  }
  const resource = scope?.enlistments.links.safeguards.on &&
    (resourceOf(scope, receiver, framework) ?? resourceOf(scope, source, framework));
  if (!resource) return runPlainTransaction(work as Method, proceed);
  const given = Object.values(options ?? {}).some((value) => value !== undefined);
  const named = {resource, source: receiver, options: given ? options as object : undefined};
  return nest(scope, named, receiver, work as Method);
}

/** An extended client of Prisma inherits the method of its base. */
const keyOf = (source: object): object => (source as {$transaction?: object}).$transaction ?? source;

export const isIntercepted = (source: object, {kind, inTransaction}: Framework): boolean =>
  inTransaction || !METHODS[kind].source || intercepted.has(keyOf(source));

export function intercept(source: object, framework: Framework): void {
  if (isIntercepted(source, framework)) return;
  METHODS[framework.kind].source?.(source, (call) => route(source, framework, call));
  intercepted.add(keyOf(source));
}

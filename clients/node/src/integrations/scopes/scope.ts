// Checks the arguments of `client.scope`, and runs it as a transaction or a join.
import {TRANSACTION_OPTIONS, type Attempt, type TransactionOptions} from '../../api/client.js';
import {join} from '../../api/join.js';
import {checkConnections, type Connections} from '../../branch/connections.js';
import type {Links} from '../../branch/links.js';
import {checkResourceName} from '../../branch/local-sql.js';
import type {Enlistments} from '../../transaction/enlistments.js';
import type {Transaction} from '../../transaction/transaction.js';
import {invalid} from '../../values/errors.js';
import {checkOptions, isArray} from '../../values/options.js';
import {findScope, nestedTransaction} from '../../values/scope.js';
import {manage} from '../pools/sources.js';
import {frameworkOf, type TransactionOf} from './frameworks.js';
import {Members, type Participant} from './members.js';

/** By resource: an instance of a supported framework, or a pool of pg or mysql2. */
export type Sources = Readonly<Record<string, object>>;

/** By resource: the framework's own transaction object, or a connection of the pool. */
export type Transactions<Of extends Sources> = {readonly [Resource in keyof Of]: TransactionOf<Of[Resource]>};

export type ScopeWork<Of extends Sources, T> =
  (transactions: Transactions<Of>, tx: Transaction) => T | PromiseLike<T>;

export interface ScopeOptions<Of extends Sources = Sources>
  extends Omit<TransactionOptions, 'connections' | 'onePhase' | 'localFirst' | 'protocol'> {
  /** By resource: the options of the framework's transaction, such as `{isolationLevel: 'Serializable'}`. */
  transactionOptions?: {readonly [Resource in keyof Of]?: object};
  /** The request's header `assent-transaction`. If it is set, the scope joins the caller's transaction. */
  context?: string | readonly string[] | undefined;
  /** With `context`: the idempotency key of the join. A repeated call returns a clone of the first result. */
  key?: string | undefined;
  /** With `key`: a digest of the request. The same key with another fingerprint is refused. */
  fingerprint?: string | undefined;
}

const OPTIONS = {
  ...Object.fromEntries(Object.entries(TRANSACTION_OPTIONS)
    .filter(([name]) => !['connections', 'onePhase', 'localFirst', 'protocol'].includes(name))),
  transactionOptions: 'object', context: 'any', key: 'string', fingerprint: 'string',
};

function checkScope(work: unknown, options: ScopeOptions): void {
  if (typeof work !== 'function') throw invalid('misplaced argument: write client.scope(sources, work, options)');
  checkOptions('scope', options, OPTIONS);
  if (options.context === undefined) {
    const outer = findScope<Enlistments>(({state}) => !state.ended);
    if (outer) throw nestedTransaction(outer.enlistments.state.gtrid);
  } else if (options.clientKey ?? options.isolation) {
    throw invalid("scope: clientKey and isolation do not apply with context, because the transaction is the caller's");
  }
}

/** In a fixed order, so that scopes cannot deadlock on two exhausted pools. */
function participantsOf(links: Links, sources: Sources, {transactionOptions = {}}: ScopeOptions): Participant[] {
  checkConnections(sources);
  if (Object(sources) !== sources || isArray(sources)) {
    throw invalid('scope: pass the sources by resource, such as {orders: prisma}');
  }
  const unknown = Object.keys(transactionOptions).find((resource) => !Object.hasOwn(sources, resource));
  if (unknown) throw invalid(`scope: transactionOptions names ${JSON.stringify(unknown)}, which is not a source`);
  return Object.keys(sources).sort().map((resource) => {
    checkResourceName(resource);
    const framework = frameworkOf(resource, sources[resource], links.testMode);
    if (framework.owner && !links.testMode) manage(framework.owner);
    return {resource, framework, options: transactionOptions[resource]};
  });
}

/** @internal `attempt` runs a transaction, and repeats it as the options allow. */
export async function runScope<T>(links: Links,
  attempt: (options: TransactionOptions, next: () => Attempt<Connections, T>) => Promise<T | undefined>,
  sources: Sources, work: ScopeWork<Sources, T>, options: ScopeOptions): Promise<T | undefined> {
  checkScope(work, options);
  const participants = participantsOf(links, sources, options);
  const {context, key, fingerprint, label, signal} = options;
  if (context !== undefined) {
    const members = new Members(participants, work);
    const result = await join(links, context, (tx) => members.work(tx), {key, fingerprint, label, signal})
      .catch(async (error: unknown) => { throw await members.fail(error); });
    await members.succeed();
    return result;
  }
  return attempt({...options, localFirst: true}, () => {
    const members = new Members(participants, work);
    return {
      work: (tx) => members.work(tx),
      finish: async (run) => 'result' in run ? members.succeed().then(() => run) :
        {...run, error: await members.fail(run.error)},
    };
  });
}

// Checks the arguments of `client.scope`, and runs it as a transaction, a join or a nested scope.
import {TRANSACTION_OPTIONS, type Attempt, type TransactionOptions} from '../../api/client.js';
import {join, type JoinOptions} from '../../api/join.js';
import {checkConnections, type Connections} from '../../branch/connections.js';
import type {Links} from '../../branch/links.js';
import {checkResourceName} from '../../branch/local-sql.js';
import {checkBeginValues} from '../../transaction/begin-options.js';
import type {Enlistments} from '../../transaction/enlistments.js';
import type {Transaction} from '../../transaction/transaction.js';
import {invalid} from '../../values/errors.js';
import {checkOptions, isArray} from '../../values/options.js';
import {findScope, nestedTransaction} from '../../values/scope.js';
import {inPlainTransaction} from '../pools/plain-transactions.js';
import {frameworkOf, type Participant, type TransactionOf} from './frameworks.js';
import {checkFirstUse, manageSource} from './managed-sources.js';
import {Members} from './members.js';
import {runNested} from './nested.js';
import {withSavepoints} from './own-transactions.js';

/** By resource: an instance of a supported framework, or a pool of pg or mysql2. */
export type Sources = Readonly<Record<string, object>>;

/** By resource: the framework's own transaction object, or a connection of the pool. */
export type Transactions<Of extends Sources> = {readonly [Resource in keyof Of]: TransactionOf<Of[Resource]>};

export type ScopeWork<Of extends Sources, T> =
  (transactions: Transactions<Of>, tx: Transaction) => T | PromiseLike<T>;

/** A header, as Node.js, the Fetch API or gRPC returns it. `null` and `[]` mean that it is absent. */
type Header = string | readonly (string | Uint8Array)[] | null | undefined;

export interface ScopeOptions<Of extends Sources = Sources>
  extends Omit<TransactionOptions, 'connections' | 'onePhase' | 'localFirst' | 'protocol'> {
  /** By resource: the options of the framework's transaction, such as `{isolationLevel: 'Serializable'}`. */
  transactionOptions?: {readonly [Resource in keyof Of]?: object};
  /** The request's header `assent-transaction`. If it is set, the scope joins the caller's transaction. */
  context?: Header;
  /** With `context`: the idempotency key of the join. A repeated call returns a clone of the first result. */
  key?: Header;
  /** With `key`: a digest of the request. The same key with another fingerprint is refused. */
  fingerprint?: string | undefined;
  /** With `context`: the request's header `assent-call`. It needs `onReceipt`. */
  call?: Header;
  /** Receives the value of the response's header `assent-receipt`, before the scope returns or throws. */
  onReceipt?: JoinOptions['onReceipt'];
}

/** @internal Marks the options of a framework's ordinary transaction, which is not declared as distributed. */
export const ORDINARY = Symbol('assent.ordinary');

const OPTIONS = {
  ...Object.fromEntries(Object.entries(TRANSACTION_OPTIONS)
    .filter(([name]) => !['connections', 'onePhase', 'localFirst', 'protocol'].includes(name))),
  transactionOptions: 'object', context: 'any', key: 'any', fingerprint: 'string', call: 'any',
  onReceipt: 'function',
};

/** `join` refuses a value that is not a string. */
const valueOf = (header: Header): string | undefined =>
  ((isArray(header) && (header?.length ?? 0) <= 1 ? header?.[0] : header) ?? undefined) as string | undefined;

/** The transaction in which a scope without `context` is a savepoint, if any. */
function enclosingTransaction(links: Links): Transaction | undefined {
  const outer = findScope<Enlistments>(({state}) => !state.ended);
  if (!outer) return undefined;
  const {hasMembers, servesRequest, state} = outer.enlistments;
  if (outer.enlistments.links !== links || !(hasMembers || servesRequest)) throw nestedTransaction(state.gtrid);
  return outer.tx as Transaction;
}

function checkNested({enlistments: {promotion, state}}: Transaction, options: ScopeOptions): void {
  checkBeginValues(options);
  if ((options.clientKey ?? valueOf(options.key)) !== undefined) {
    throw invalid('scope: a nested scope cannot have a key, because it commits with the enclosing transaction: set ' +
      'the key there, or wrap the call in outside()');
  }
  const enclosing = promotion?.options.isolation ?? state.obtained?.plan.isolation;
  if (options.isolation && options.isolation.toUpperCase() !== enclosing?.toUpperCase()) {
    throw invalid('scope: a nested scope cannot change the isolation of the enclosing transaction: set it there');
  }
}

/** In a fixed order, so that scopes cannot deadlock on two exhausted pools. */
function participantsOf(links: Links, sources: Sources, {transactionOptions = {}}: ScopeOptions, nested: boolean):
  Participant[] {
  checkConnections(sources);
  if (Object(sources) !== sources || isArray(sources)) {
    throw invalid('scope: pass the sources by resource, such as {orders: prisma}');
  }
  const unknown = Object.keys(transactionOptions).find((resource) => !Object.hasOwn(sources, resource));
  if (unknown) throw invalid(`scope: transactionOptions names ${JSON.stringify(unknown)}, which is not a source`);
  return Object.keys(sources).sort().map((resource) => {
    checkResourceName(resource);
    const source = sources[resource] as object;
    const framework = frameworkOf(resource, source, links.testMode, nested);
    const participant = {resource, source, framework, options: transactionOptions[resource]};
    return links.safeguards.on ? withSavepoints(participant) : participant;
  });
}

function checkNotInPlainTransaction(links: Links, participants: readonly Participant[]): void {
  // A test passes its own transaction, and the scope takes part in that.
  if (links.testMode && participants.some(({framework}) => framework.inTransaction)) return;
  if (inPlainTransaction() && links.safeguards.apply(
    'client.scope has begun inside a transaction of a framework or a driver, and commits independently of it')) {
    throw invalid('scope: it would commit independently of the enclosing transaction of a framework or a driver: ' +
      'make that one a scope too (in NestJS, use nestAdapter), or wrap the call in outside()');
  }
  if (links.safeguards.on) for (const participant of participants) checkFirstUse(participant);
}

/** @internal `attempt` runs a transaction, and retries it as the options allow. */
export async function runScope<T>(links: Links,
  attempt: (options: TransactionOptions, next: () => Attempt<Connections, T>) => Promise<T | undefined>,
  sources: Sources, work: ScopeWork<Sources, T>, options: ScopeOptions): Promise<T | undefined> {
  if (typeof work !== 'function') throw invalid('misplaced argument: write client.scope(sources, work, options)');
  checkOptions('scope', options, OPTIONS);
  const {fingerprint, label, onReceipt, signal} = options;
  const [context, key, call] = [options.context, options.key, options.call].map(valueOf);
  const enclosing = context === undefined ? enclosingTransaction(links) : undefined;
  const participants = participantsOf(links, sources, options, enclosing !== undefined);
  checkNotInPlainTransaction(links, participants);
  for (const {source, framework} of participants) manageSource(links, source, framework);
  if (enclosing) {
    checkNested(enclosing, options);
    return runNested(enclosing, participants, work, options);
  }
  if (context !== undefined) {
    if (options.clientKey ?? options.isolation) {
      throw invalid('scope: clientKey and isolation do not apply with context, because the transaction is the ' +
        "caller's");
    }
    const members = new Members(participants, work);
    const result = await join(links, context, (tx) => members.work(tx),
      {key, fingerprint, label, signal, call, onReceipt},
      {parks: true, resources: Object.keys(sources), handler: work})
      .catch(async (error: unknown) => { throw await members.fail(error); });
    await members.succeed();
    return result;
  }
  return await attempt({...options, localFirst: true}, () => {
    const members = new Members(participants, work);
    return {
      work: (tx) => {
        if (links.safeguards.on && ORDINARY in options) tx.enlistments.promotion?.markOrdinary();
        return members.work(tx);
      },
      finish: async (run) => {
        if (!('result' in run)) return {...run, error: await members.fail(run.error)};
        await members.succeed();
        return run;
      },
    };
  });
}

// An adapter for @nestjs-cls/transactional, whose transactions are scopes. It imports nothing from NestJS.
import {checkResourceName} from '../../branch/local-sql.js';
import {invalid} from '../../values/errors.js';
import {checkOptions} from '../../values/options.js';
import {can, patch, type Method} from '../../values/patch.js';
import {currentScope, outside} from '../../values/scope.js';
import {runningScope} from '../pools/bypass.js';
import type {TransactionOf} from './frameworks.js';
import {ORDINARY, type ScopeOptions, type ScopeWork, type Sources} from './scope.js';

interface ScopeRunner {
  scope(sources: Sources, work: ScopeWork<Sources, unknown>, options?: ScopeOptions): Promise<unknown>;
  manage(source: object): unknown;
  close(): Promise<void>;
}

interface Host { isTransactionActive(): boolean }

/** The options of the framework's transaction, as in `transactionOptions`, and one of Assent. */
export interface NestTransactionOptions {
  /** With safeguards, a transaction that begins on MariaDB or MySQL needs this to become global later. */
  readonly distributed?: boolean;
  readonly [option: string]: unknown;
}

export interface NestAdapterOptions {
  client: ScopeRunner;
  /** The class `TransactionHost`, whose methods the adapter wraps to see the propagation. */
  host: {readonly prototype: Host};
  /** The database's name in the agents' configuration. */
  resource: string;
  /** The injection token of a source of `client.scope`, such as TypeORM's `DataSource`. */
  sourceToken: unknown;
  defaultTxOptions?: NestTransactionOptions;
  /** Whether the application's shutdown closes the client. Default: true. */
  closeClient?: boolean;
}

type Wrap<Tx> =
  (options: NestTransactionOptions, work: () => Promise<unknown>, setTx: (tx?: Tx) => void) => Promise<unknown>;

/** A `TransactionalAdapter`. Use it as the type argument of `TransactionHost`. */
export interface NestAdapter<Source extends object> {
  readonly connectionToken: unknown;
  readonly defaultTxOptions?: NestTransactionOptions;
  readonly onApplicationShutdown?: () => Promise<void>;
  readonly optionsFactory: (source: Source) => {
    wrapWithTransaction: Wrap<TransactionOf<Source>>;
    wrapWithNestedTransaction: Wrap<TransactionOf<Source>>;
    getFallbackInstance: () => TransactionOf<Source>;
  };
}

const adapted = new WeakSet();

/** The plugin does not pass the propagation to its adapter, and is unaware of scopes and of other plugins. */
function followPropagations(host: object): void {
  if (adapted.has(host)) return;
  adapted.add(host);
  patch(host, 'withoutTransaction', (original, args) => outside(() => original(...args)));
  patch(host, 'withTransaction', (original, args, receiver) => {
    const [propagation] = args;
    if (propagation === 'REQUIRES_NEW') return outside(() => original(...args));
    if (!runningScope()) return original(...args);
    if (propagation === 'SUPPORTS') return (args.find((one) => typeof one === 'function') as Method)();
    if (propagation === 'NEVER' && !(receiver as Host).isTransactionActive()) {
      throw invalid('a method with Propagation.Never was called inside a transaction: wrap the call in outside()');
    }
    return original(...args);
  });
}

/** `HttpService` sends its request only on subscription. The test is that of RxJS's `isObservable`. */
function refuseObservable(result: unknown): unknown {
  if (!can(result, 'lift', 'subscribe')) return result;
  throw invalid('a transactional method has returned an Observable, whose calls would run after the commit: return ' +
    'await firstValueFrom(observable)');
}

/** Makes `@Transactional()` run as a scope on one resource. Use one adapter, and one plugin, for each database. */
export function nestAdapter<Source extends object>(options: NestAdapterOptions): NestAdapter<Source> {
  checkOptions('nestAdapter', options, {client: 'object', host: 'function', resource: 'string', sourceToken: 'any',
    defaultTxOptions: 'object', closeClient: 'boolean'});
  const {client, host, resource, sourceToken, defaultTxOptions, closeClient = true} = options;
  if (!can(client, 'scope') || !can(host, 'getInstance') || !resource || !sourceToken) {
    throw invalid('nestAdapter: pass client, resource, sourceToken, and the class TransactionHost as host');
  }
  checkResourceName(resource);
  followPropagations(host.prototype);
  // NestJS calls the other shutdown hooks while its server still accepts requests.
  const onApplicationShutdown = closeClient ? () => client.close() : undefined;
  return {connectionToken: sourceToken, defaultTxOptions, onApplicationShutdown, optionsFactory: (source) => {
    type Tx = TransactionOf<Source>;
    client.manage(source);
    const wrap: Wrap<Tx> = ({distributed, ...given}, work, setTx) => client.scope({[resource]: source}, (all, tx) => {
      setTx(all[resource] as Tx);
      return tx.enlistments.links.propagateTo.empty ? work() : Promise.resolve(work()).then(refuseObservable);
    }, {
      ...!distributed && {[ORDINARY]: true},
      ...Object.keys(given).length > 0 && {transactionOptions: {[resource]: given}},
    });
    const plain = can(source, 'createQueryRunner') ? (source as {manager?: object}).manager : source;
    return {
      wrapWithTransaction: wrap,
      wrapWithNestedTransaction: wrap,
      // In `client.scope`, a service without the decorator takes part too.
      getFallbackInstance: () => (currentScope()?.objects?.get(source)?.transaction ?? plain) as Tx,
    };
  }};
}

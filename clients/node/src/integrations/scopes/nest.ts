// An adapter for @nestjs-cls/transactional, whose transactions are scopes. It imports nothing from NestJS.
import {AsyncLocalStorage} from 'node:async_hooks';
import {checkResourceName} from '../../branch/local-sql.js';
import {invalid} from '../../values/errors.js';
import {checkOptions} from '../../values/options.js';
import {can} from '../../values/patch.js';
import {currentScope, outside} from '../../values/scope.js';
import type {TransactionOf} from './frameworks.js';
import type {ScopeOptions, ScopeWork, Sources} from './scope.js';

interface ScopeRunner {
  scope(sources: Sources, work: ScopeWork<Sources, unknown>, options?: ScopeOptions): Promise<unknown>;
}

export interface NestAdapterOptions {
  client: ScopeRunner;
  /** The database's name in the agents' configuration. */
  resource: string;
  /** The injection token of a source of `client.scope`, such as TypeORM's `DataSource`. */
  sourceToken: unknown;
  /** The default options of the framework's transaction, as in `transactionOptions`. */
  defaultTxOptions?: object;
}

type Wrap<Tx> = (options: object, work: () => Promise<unknown>, setTx: (tx?: Tx) => void) => Promise<unknown>;

/** A `TransactionalAdapter`. Use it as the type argument of `TransactionHost`. */
export interface NestAdapter<Source extends object> {
  readonly connectionToken: unknown;
  readonly defaultTxOptions?: object;
  readonly optionsFactory: (source: Source) => {
    wrapWithTransaction: Wrap<TransactionOf<Source>>;
    wrapWithNestedTransaction: Wrap<TransactionOf<Source>>;
    getFallbackInstance: () => TransactionOf<Source>;
  };
}

/** Makes `@Transactional()` run as a scope on one resource. Use one adapter, and one plugin, for each database. */
export function nestAdapter<Source extends object>(options: NestAdapterOptions): NestAdapter<Source> {
  checkOptions('nestAdapter', options,
    {client: 'object', resource: 'string', sourceToken: 'any', defaultTxOptions: 'object'});
  const {client, resource, sourceToken, defaultTxOptions} = options;
  if (!can(client, 'scope') || !resource || !sourceToken) {
    throw invalid('nestAdapter: pass client, resource and sourceToken');
  }
  checkResourceName(resource);
  // The plugin does not tell its adapter the propagation. It begins a transaction inside one of its own only if that
  // must be independent.
  const calls = new AsyncLocalStorage<{running: boolean}>();
  const inOwnTransaction = (): boolean => calls.getStore()?.running === true;
  return {connectionToken: sourceToken, defaultTxOptions, optionsFactory: (source) => {
    type Tx = TransactionOf<Source>;
    const wrap: Wrap<Tx> = (given, work, setTx) => {
      const call = {running: true};
      return client.scope({[resource]: source}, (transactions) => {
        setTx(transactions[resource] as Tx);
        return calls.run(call, work);
      }, Object.keys(given).length > 0 ? {transactionOptions: {[resource]: given}} : {})
        .finally(() => { call.running = false; });
    };
    const plain = can(source, 'createQueryRunner') ? (source as {manager?: object}).manager : source;
    return {
      wrapWithTransaction: (...args) => inOwnTransaction() ? outside(() => wrap(...args)) : wrap(...args),
      wrapWithNestedTransaction: wrap,
      // In `client.scope`, a service without the decorator takes part too.
      getFallbackInstance: () =>
        ((inOwnTransaction() ? undefined : currentScope()?.objects?.get(source)) ?? plain) as Tx,
    };
  }};
}

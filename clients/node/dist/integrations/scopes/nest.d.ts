import type { TransactionOf } from './frameworks.js';
import type { ScopeOptions, ScopeWork, Sources } from './scope.js';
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
export declare function nestAdapter<Source extends object>(options: NestAdapterOptions): NestAdapter<Source>;
export {};

// The exported client: the core API, with support for pools, frameworks and HTTP servers.
import {CoreClient} from './api/client.js';
import {connect, type ClientOptions} from './api/connect.js';
import {join} from './api/join.js';
import type {Links} from './branch/links.js';
import type {EnlistOptions} from './branch/pool.js';
import {guardCheckouts} from './compat/checkouts.js';
import {patchedPoolOf, patchSource} from './compat/sources.js';
import {middleware, type Middleware, type MiddlewareOptions} from './integrations/http/middleware.js';
import {isPoolCluster, manage} from './integrations/pools/sources.js';
import {Members} from './integrations/scopes/members.js';
import {checkScope, participantsOf, type ScopeOptions, type Sources, type Transactions}
  from './integrations/scopes/scope.js';
import {checkEnlistOptions} from './transaction/enlistments.js';
import type {Transaction} from './transaction/transaction.js';
import {invalid} from './values/errors.js';
import {checkNoMore} from './values/options.js';

type ScopeWork<Of extends Sources, T> = (transactions: Transactions<Of>, tx: Transaction) => T | PromiseLike<T>;

export class Client extends CoreClient {
  readonly #links: Links;

  constructor(options: ClientOptions = {}) {
    const links = connect(options, {poolOf: patchedPoolOf, makeGuard: guardCheckouts});
    super(links);
    this.#links = links;
  }

  /** Runs `work` in a transaction of each source, and commits all of them or none. `work` receives the frameworks' own
   * transaction objects. While it uses only one, that is an ordinary transaction, which needs no server of Assent.
   *
   * If `clientKey` has already been committed, `work` is skipped and the result is undefined. */
  scope<Of extends Sources, T>(sources: Of, work: ScopeWork<Of, T>, options: ScopeOptions<Of> & {clientKey: string}):
    Promise<T | undefined>;
  scope<Of extends Sources, T>(sources: Of, work: ScopeWork<Of, T>, options?: ScopeOptions<Of>): Promise<T>;
  async scope<T>(sources: Sources, work: ScopeWork<Sources, T>, options: ScopeOptions = {}, ...extra: unknown[]):
    Promise<T | undefined> {
    checkNoMore('client.scope(sources, work, options)', extra);
    checkScope(work, options);
    const participants = participantsOf(this.#links, sources, options);
    const {context, key, fingerprint, label, signal} = options;
    if (context !== undefined) {
      const members = new Members(participants, work);
      const result = await join(this.#links, context, (tx) => members.work(tx), {key, fingerprint, label, signal})
        .catch(async (error: unknown) => { throw await members.fail(error); });
      await members.succeed();
      return result;
    }
    return this.attempt({...options, localFirst: true}, () => {
      const members = new Members(participants, work);
      return {
        work: (tx) => members.work(tx),
        finish: async (run) => 'result' in run ? members.succeed().then(() => run) :
          {...run, error: await members.fail(run.error)},
      };
    });
  }

  /** Prepares a pool of pg, mysql2 or mariadb for `scope`, if a framework hides it: Prisma, Kysely and MikroORM do.
   * Outside a scope the pool works as before. Returns `pool`. */
  manage<Pool extends object>(pool: Pool): Pool {
    if (this.#links.testMode) return pool;
    const shared = manage(pool);
    if (!shared) throw invalid('manage: pass a pool of pg, mysql2 or mariadb');
    patchSource(pool, shared);  // It may be a Drizzle instance whose pool is attached.
    return pool;
  }

  /** Makes a pool of pg or mysql2, or an instance of Knex, Drizzle, TypeORM or Sequelize, take part in every
   * transaction and join of this client that uses it. For Kysely, pass the dialect's pool. Returns `source`. */
  attach<Source extends object>(resource: string, source: Source, options: EnlistOptions = {}): Source {
    checkEnlistOptions('attach', options);
    if (isPoolCluster(source)) {
      throw invalid('attach: a pool cluster spans several databases; attach and use one result of cluster.of(name)');
    }
    const pool = patchedPoolOf(source);
    if (!pool || typeof resource !== 'string') {
      throw invalid('attach: pass a resource name, and a pool of pg or mysql2 or an instance of Knex, Drizzle (on a ' +
        'pool), TypeORM or Sequelize; a single connection belongs in the option connections');
    }
    const attached = pool.attachments.get(this.#links)?.resource ?? resource;
    if (attached !== resource) throw invalid(`this pool is attached as ${attached}: use another one for ${resource}`);
    pool.attachments.set(this.#links, {resource, options});
    this.#links.attached.add(resource);
    return source;
  }

  /** Express-style middleware: a request with the header `assent-transaction` is handled as a join. */
  middleware(options: MiddlewareOptions = {}): Middleware { return middleware(this.#links, options); }
}

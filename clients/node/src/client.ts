// The exported client: the core API, with support for pools, frameworks and HTTP servers.
import {CoreClient} from './api/client.js';
import {connect, type ClientOptions} from './api/connect.js';
import type {Links} from './branch/links.js';
import type {EnlistOptions} from './branch/pool.js';
import {attach} from './compat/attach.js';
import {guardCheckouts} from './compat/checkouts.js';
import {patchedPoolOf, patchSource} from './compat/sources.js';
import {middleware, type Middleware, type MiddlewareOptions} from './integrations/http/middleware.js';
import {manage} from './integrations/pools/sources.js';
import {refusePostgresJs} from './integrations/scopes/frameworks.js';
import {runScope, type ScopeOptions, type ScopeWork, type Sources} from './integrations/scopes/scope.js';
import {invalid} from './values/errors.js';
import {checkNoMore} from './values/options.js';

export class Client extends CoreClient {
  readonly #links: Links;

  constructor(options: ClientOptions = {}) {
    const links = connect(options, {poolOf: patchedPoolOf, makeGuard: guardCheckouts});
    super(links);
    this.#links = links;
  }

  /** Runs `work` in a transaction of each source, and commits all of them or none. `work` receives the frameworks' own
   * transaction objects. While it uses only one, that is an ordinary transaction, which needs no server of Assent.
   * Inside another scope, or in a request that the middleware has joined, it is a savepoint.
   *
   * If `clientKey` has already been committed, `work` is skipped and the result is undefined. */
  scope<Of extends Sources, T>(sources: Of, work: ScopeWork<Of, T>, options: ScopeOptions<Of> & {clientKey: string}):
    Promise<T | undefined>;
  scope<Of extends Sources, T>(sources: Of, work: ScopeWork<Of, T>, options?: ScopeOptions<Of>): Promise<T>;
  async scope<T>(sources: Sources, work: ScopeWork<Sources, T>, options: ScopeOptions = {}, ...extra: unknown[]):
    Promise<T | undefined> {
    checkNoMore('client.scope(sources, work, options)', extra);
    return await runScope(this.#links, (...args) => this.attempt(...args), sources, work, options);
  }

  /** Prepares a pool of pg, mysql2 or mariadb for `scope`, if a framework hides it: Prisma, Kysely and MikroORM do.
   * Outside a scope the pool works as before. Returns `pool`. */
  manage<Pool extends object>(pool: Pool): Pool {
    refusePostgresJs('manage', pool);
    if (this.#links.testMode) return pool;
    const shared = manage(pool);
    if (!shared) throw invalid('manage: pass a pool of pg, mysql2 or mariadb');
    patchSource(pool, shared);  // It may be a Drizzle instance whose pool is attached.
    return pool;
  }

  /** Makes a pool of pg or mysql2, or an instance of Knex, Drizzle, TypeORM or Sequelize, take part in every
   * transaction and join of this client that uses it. For Kysely, pass the dialect's pool. Returns `source`.
   *
   * Superseded by `scope`: use that in new code. */
  attach<Source extends object>(resource: string, source: Source, options: EnlistOptions = {}): Source {
    attach(this.#links, resource, source, options);
    return source;
  }

  /** Express-style middleware: a request with the header `assent-transaction` is handled as a join. */
  middleware(options: MiddlewareOptions = {}): Middleware { return middleware(this.#links, options); }
}

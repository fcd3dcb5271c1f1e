// The exported client: the core API, with support for pools, frameworks and HTTP servers.
import {CoreClient} from '../api/client.js';
import {connect, type ClientOptions} from '../api/connect.js';
import type {Links} from '../branch/links.js';
import type {EnlistOptions} from '../branch/pool.js';
import {checkEnlistOptions} from '../transaction/enlistments.js';
import {invalid} from '../values/errors.js';
import {middleware, type Middleware, type MiddlewareOptions} from './middleware.js';
import {isPoolCluster, poolOf} from './sources.js';

export class Client extends CoreClient {
  readonly #links: Links;

  constructor(options: ClientOptions = {}) {
    const links = connect(options, poolOf);
    super(links);
    this.#links = links;
  }

  /** Makes a pool of pg or mysql2, or an instance of Knex, Drizzle, TypeORM or Sequelize, take part in every
   * transaction and join of this client that uses it. For Kysely, pass the dialect's pool. Returns `source`. */
  attach<Source extends object>(resource: string, source: Source, options: EnlistOptions = {}): Source {
    checkEnlistOptions('attach', options);
    if (isPoolCluster(source)) {
      throw invalid('attach: a pool cluster spans several databases; attach and use one result of cluster.of(name)');
    }
    const pool = poolOf(source);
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

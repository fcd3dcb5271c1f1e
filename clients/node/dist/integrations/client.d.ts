import { CoreClient } from '../api/client.js';
import { type ClientOptions } from '../api/connect.js';
import type { EnlistOptions } from '../branch/pool.js';
import { type Middleware, type MiddlewareOptions } from './middleware.js';
export declare class Client extends CoreClient {
    #private;
    constructor(options?: ClientOptions);
    /** Makes a pool of pg or mysql2, or an instance of Knex, Drizzle, TypeORM or Sequelize, take part in every
     * transaction and join of this client that uses it. For Kysely, pass the dialect's pool. Returns `source`. */
    attach<Source extends object>(resource: string, source: Source, options?: EnlistOptions): Source;
    /** Express-style middleware: a request with the header `assent-transaction` is handled as a join. */
    middleware(options?: MiddlewareOptions): Middleware;
}

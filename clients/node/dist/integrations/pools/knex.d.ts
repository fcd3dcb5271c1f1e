import { KNEX_DISPOSED } from '../../values/library-internals.js';
import { SharedPool } from './shared-pool.js';
export interface KnexClient {
    readonly pool?: object;
    acquireConnection(): Promise<{
        [KNEX_DISPOSED]?: unknown;
    }>;
    releaseConnection(connection: object): unknown;
}
export declare function shareKnex(client: KnexClient): SharedPool;

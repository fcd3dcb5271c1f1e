import { SharedPool } from './shared-pool.js';
export interface KnexClient {
    acquireConnection(): Promise<{
        __knex__disposed?: unknown;
    }>;
    releaseConnection(connection: object): unknown;
}
export declare function shareKnex(client: KnexClient): SharedPool;

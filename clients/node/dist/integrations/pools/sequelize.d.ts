import { SharedPool } from './shared-pool.js';
export interface Sequelize {
    readonly options: {
        readonly isolationLevel?: string;
    };
    readonly connectionManager: {
        getConnection(options: object): Promise<object>;
        releaseConnection(connection: object): unknown;
        destroyConnection(connection: object): unknown;
    };
    getQueryInterface(): object;
    hasHook(name: string): boolean;
}
export declare function shareSequelize(sequelize: Sequelize): SharedPool;

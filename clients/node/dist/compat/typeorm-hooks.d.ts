import { type SharedPool } from '../integrations/pools/shared-pool.js';
interface QueryRunner {
    readonly databaseConnection?: object;
    readonly broadcaster: {
        broadcast(event: string): Promise<void>;
    };
    data: unknown;
    release(): Promise<void>;
}
interface DataSource {
    readonly driver: object;
    readonly manager: object;
    readonly subscribers: readonly {
        afterTransactionCommit?: unknown;
    }[];
    createQueryRunner(): QueryRunner;
}
export declare function patchTypeorm(source: DataSource, shared: SharedPool): void;
export {};

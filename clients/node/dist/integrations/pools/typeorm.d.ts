import { SharedPool } from './shared-pool.js';
interface Pooled {
    release: (closed?: boolean) => void;
}
/** On PostgreSQL it is a pair with the release function. */
type Obtained = Pooled | [Pooled, Pooled['release']];
interface QueryRunner {
    readonly databaseConnection?: object;
    readonly broadcaster: {
        broadcast(event: string): Promise<void>;
    };
    data: unknown;
    release(): Promise<void>;
}
export interface DataSource {
    readonly options: {
        readonly type: string;
        readonly isolationLevel?: string;
    };
    readonly driver: {
        obtainMasterConnection(): Promise<Obtained>;
    };
    readonly manager: object;
    readonly subscribers: readonly {
        afterTransactionCommit?: unknown;
    }[];
    createQueryRunner(): QueryRunner;
}
export declare function shareTypeorm(source: DataSource): SharedPool;
export {};

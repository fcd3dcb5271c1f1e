import { SharedPool } from './shared-pool.js';
interface Pooled {
    release: (closed?: boolean) => void;
}
/** On PostgreSQL it is a pair with the release function. */
type Obtained = Pooled | [Pooled, Pooled['release']];
export interface DataSource {
    readonly options: {
        readonly type: string;
        readonly isolationLevel?: string;
    };
    readonly driver: {
        obtainMasterConnection(): Promise<Obtained>;
    };
    readonly manager: object;
}
export declare function shareTypeorm(source: DataSource): SharedPool;
export {};

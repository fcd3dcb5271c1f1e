import type { SharedPool } from '../integrations/pools/shared-pool.js';
interface Drizzle {
    readonly $client: object;
    readonly $primary?: object;
    readonly $replicas?: readonly {
        readonly $client?: object;
    }[];
}
export declare function patchDrizzle(db: Drizzle, shared: SharedPool): void;
export {};

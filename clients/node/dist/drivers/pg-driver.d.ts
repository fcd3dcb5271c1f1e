import type { Driver } from './driver.js';
interface PgResult {
    readonly rows?: {
        busy?: unknown;
    }[];
}
export interface PgClient {
    query: (sql: string) => Promise<PgResult | PgResult[]>;
    end?(): unknown;
    getTransactionStatus?(): string | null;
    readonly host: string;
    readonly port: number;
}
export declare function pgDriver(client: PgClient): Driver;
export {};

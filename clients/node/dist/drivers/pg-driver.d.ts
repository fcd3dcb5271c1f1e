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
    readonly readyForQuery?: boolean;
    readonly connection?: {
        readonly parsedStatements?: Record<string, string>;
        readonly stream?: {
            remoteAddress?: string;
        };
        prependListener?(event: string, listener: (message: {
            status?: string;
        }) => void): unknown;
    };
    readonly host: string;
    readonly port: number;
    readonly processID?: unknown;
    readonly secretKey?: unknown;
}
export declare function pgDriver(client: PgClient): Driver;
export {};

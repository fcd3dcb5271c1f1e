import type { Driver } from './driver.js';
export interface PgClient {
    query(sql: string): Promise<{
        rows?: {
            busy?: unknown;
        }[];
    }>;
    end?(): unknown;
    getTransactionStatus?(): string | null;
    readonly readyForQuery?: boolean;
    readonly connection?: {
        readonly parsedStatements?: Record<string, string>;
        readonly stream?: {
            remoteAddress?: string;
        };
    };
    readonly host: string;
    readonly port: number;
    readonly processID?: unknown;
    readonly secretKey?: unknown;
}
export declare function pgDriver(client: PgClient): Driver;

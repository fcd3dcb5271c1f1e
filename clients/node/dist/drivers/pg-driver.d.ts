import type { EventEmitter } from 'node:events';
import type { Driver } from './driver.js';
interface PgResult {
    readonly rows?: {
        busy?: unknown;
    }[];
}
export interface PgClient extends Pick<EventEmitter, 'prependListener' | 'off'> {
    readonly connection?: object;
    query: (sql: string, values?: unknown[]) => Promise<PgResult | PgResult[]>;
    end?(): unknown;
    getTransactionStatus?(): string | null;
    readonly host: string;
    readonly port: number;
}
export declare function pgDriver(client: PgClient): Driver;
export {};

import type { Driver } from './driver.js';
export interface MariadbConnection {
    query(sql: string): Promise<unknown>;
    destroy(): void;
    serverVersion?(): string;
}
export declare function mariadbDriver(connection: MariadbConnection): Driver;
export declare function customDriver(connection: {
    run(sql: string): Promise<unknown>;
    close(): unknown;
}): Driver;

import type { Driver } from './driver.js';
export interface MariadbConnection {
    query(sql: string): Promise<unknown>;
    destroy(): void;
    serverVersion?(): string;
}
/** The SQL of a call's first argument, which is a string or an object of options. */
export declare function sqlIn(first: unknown): string | undefined;
export declare function mariadbDriver(connection: MariadbConnection): Driver;
export declare function customDriver(connection: {
    run(sql: string): Promise<unknown>;
    close(): unknown;
}): Driver;

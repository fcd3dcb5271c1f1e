import type { EventEmitter } from 'node:events';
import type { Driver } from './driver.js';
export interface Mysql2Connection {
    addCommand: (command: EventEmitter) => unknown;
    query(options: object, callback: (error: Error | null, result: unknown) => void): unknown;
    destroy(): void;
    readonly stream?: {
        destroy(): void;
    };
}
export declare function mysql2Driver(connection: Mysql2Connection): Driver;

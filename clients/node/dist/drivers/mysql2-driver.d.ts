import type { EventEmitter } from 'node:events';
import { type Callback } from '../values/patch.js';
import type { Driver } from './driver.js';
interface Command extends EventEmitter {
    readonly sql?: unknown;
    /** Of a command that prepares a statement. */
    readonly query?: string;
    readonly statement?: {
        readonly query: string;
    };
    onResult?: Callback;
}
export interface Mysql2Connection {
    addCommand: (command: Command) => unknown;
    query(options: object, callback: (error: Error | null, result: unknown) => void): unknown;
    destroy(): void;
    readonly stream?: {
        destroy(): void;
    };
}
export declare function mysql2Driver(connection: Mysql2Connection): Driver;
export {};

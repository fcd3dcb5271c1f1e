import type { PgInternals } from '../values/library-internals.js';
import type { Gate } from './driver.js';
export declare class PgGate implements Gate {
    #private;
    constructor(client: PgInternals);
    get closed(): boolean;
    close(begin: () => Promise<void>): void;
    open(): void;
    refuseWaiting(error: () => unknown): void;
    /** Runs a statement ahead of those that wait. It avoids `query`, whose wrappers may be waiting for them. */
    pass(sql: string): Promise<unknown>;
}

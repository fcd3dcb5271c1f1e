import type { Operation } from '../../drivers/borrower.js';
import type { Driver } from '../../drivers/driver.js';
import type { Postponed } from '../postponed.js';
type Run = (sql: string) => Promise<unknown>;
/** This class itself serves an OwnConnection, which need not return rows. */
export declare class SessionSettings {
    readonly run: Run;
    readonly postponed: Postponed;
    readonly lockTimeoutMs: number;
    constructor(run: Run, postponed: Postponed, lockTimeoutMs: number);
    /** Called before BEGIN. The statement that it postpones precedes the first savepoint. */
    start(): Promise<void>;
    /** Called before each statement of a call. */
    beforeStatement?(operation: Operation): Promise<void>;
    /** Postpones the statements that end a call. `onWritten` is called if their result shows that it has written. */
    release(savepoint: string, onWritten: () => void): void;
    protected restore?(onWritten: () => void): void;
    /** The statement that removes the settings that would outlast the transaction, if any. */
    get reset(): string;
}
export declare const settingsOf: ({ family }: Driver, run: Run, postponed: Postponed, lockTimeoutMs: number) => SessionSettings;
export {};

import type { Branch } from '../branch/branch.js';
import { type Modes } from '../branch/guards/sql.js';
import type { Pool } from '../branch/pool.js';
import type { Operation } from '../drivers/borrower.js';
import type { Enlistments } from './enlistments.js';
/** The stage of the callback that the framework calls inside its transaction. `dropped`: the framework got no
 * connection, and the scope runs without it. */
export type Stage = 'opening' | 'running' | 'returned' | 'threw' | 'dropped';
/** A member's state in the asynchronous context. In the test mode, the pool lends as usual. */
export interface Opening {
    readonly resource: string;
    readonly stage: Stage;
    lend?(pool: Pool): Promise<object> | undefined;
}
export declare class Member implements Opening {
    #private;
    readonly resource: string;
    readonly enlistments: Enlistments;
    readonly keepsConnection: boolean;
    stage: Stage;
    /** Set by the framework's BEGIN. */
    branch: Branch | undefined;
    /** The pool from which it has asked for a connection, as long as it has not received one. */
    waitsFor: Pool | undefined;
    protected modes: Modes;
    /** The framework's COMMIT or ROLLBACK has returned. */
    protected over: boolean;
    /** `keepsConnection`: the framework's hooks may use the connection after the transaction, until they release it. */
    constructor(resource: string, enlistments: Enlistments, keepsConnection: boolean);
    /** True when the framework has flushed its changes and has sent COMMIT. False if its call has ended before. */
    get committing(): Promise<boolean>;
    /** The framework's call has ended. */
    finish(): void;
    /** The framework has called its callback. */
    start(): void;
    /** Lets that COMMIT succeed, or fail with `error`. Only the first call counts. */
    settle(error?: unknown): void;
    /** Serves the framework's checkout. Undefined: it is another checkout, such as one of a hook. */
    lend(pool: Pool): Promise<object> | undefined;
    protected waitFor<T>(pool: Pool, connection: Promise<T>): Promise<T>;
    protected checkOut(pool: Pool): Promise<object>;
    /** Runs a statement with which the framework sets up its connection, or calls `inside` if that is in a transaction.
     * It may select a tenant, so a call to a parking first takes its turn. */
    protected setUp(operation: Operation, branch: Branch, inside: () => void): void;
    protected noteModes(sql: string, postgres: boolean): Modes;
    protected commit(operation: Operation): void;
}
export declare const succeed: (operation: Operation) => void;
export declare const fail: (operation: Operation, error: unknown) => void;
export declare function send(operation: Operation): void;

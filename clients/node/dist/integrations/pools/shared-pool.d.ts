import type { Lease, Pool } from '../../branch/pool.js';
import type { Transaction } from '../../transaction/transaction.js';
import { Waiters } from './waiters.js';
/** The transaction in which a pool lent this connection, if any. */
export declare const transactionOf: (connection: unknown) => Transaction | undefined;
export declare class SharedPool implements Pool {
    #private;
    readonly lease: () => Promise<Lease>;
    readonly checkoutHook: Pool['checkoutHook'];
    readonly isolation?: string | undefined;
    readonly attachments: Pool['attachments'];
    readonly waiters: Waiters;
    /** Scopes use it, so its ordinary checkouts are observed. */
    managed: boolean;
    /** A client with safeguards manages it. */
    safeguards: boolean;
    readonly isExhausted: () => boolean;
    constructor(lease: () => Promise<Lease>, checkoutHook: Pool['checkoutHook'], isolation?: string | undefined);
    /** Returns a handle inside a transaction, and undefined outside. */
    borrow(): Promise<object> | undefined;
    /** Whether the running code is in a transaction whose checkouts share one connection of this pool. */
    isShared(): boolean;
    /** As `borrow`, but uses the pool's own method outside a transaction. */
    checkOut(original: () => unknown): Promise<object>;
    /** Calls the pool's own method for a checkout. */
    waitFor(original: () => unknown): Promise<unknown>;
    /** Makes a connection that is lent outside a transaction refuse statements from inside one. */
    watch(connection: object): object;
}

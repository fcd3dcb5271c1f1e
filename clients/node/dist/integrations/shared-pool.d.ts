import type { Links } from '../branch/links.js';
import type { EnlistOptions } from '../transaction/enlistments.js';
import type { Transaction } from '../transaction/transaction.js';
export interface Lease {
    readonly connection: object;
    /** `closed`: the pool must not lend the connection again. */
    release(closed: boolean): unknown;
}
/** The transaction in which a pool lent this connection, if any. */
export declare const transactionOf: (connection: unknown) => Transaction | undefined;
export declare class SharedPool {
    #private;
    readonly lease: () => Promise<Lease>;
    readonly isolation?: string | undefined;
    /** Set by `client.attach`, for each client: its transactions enlist the pool at first use. */
    readonly attachments: Map<Links, {
        readonly resource: string;
        readonly options: EnlistOptions;
    }>;
    /** `lease` checks out a real connection. `isolation` is the default that the framework is configured with. */
    constructor(lease: () => Promise<Lease>, isolation?: string | undefined);
    /** Returns a handle inside a transaction, and undefined outside. */
    borrow(): Promise<object> | undefined;
    /** As `borrow`, but uses the pool's own method outside a transaction. */
    checkOut(original: () => unknown): Promise<object>;
    /** Makes a connection that is lent outside a transaction refuse statements from inside one. */
    watch(connection: object): object;
}

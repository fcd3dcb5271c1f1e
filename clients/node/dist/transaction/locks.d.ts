import type { Links } from '../branch/links.js';
import { type LockOwner } from '../generated/messages.js';
import type { Signal } from '../values/signal.js';
import type { Draft } from '../wire/codec.js';
export interface LockOptions {
    /** How long to wait for the lock; at most an hour. Default: 0. */
    waitMs?: number;
    /** Shares the lock with other shared holders. Default: exclusive. */
    shared?: boolean;
    /** Names the holder in assentctl and in errors; at most 128 bytes. */
    label?: string;
}
/** Returns the fencing token. */
export declare function acquire(links: Links, name: string, owner: Draft<LockOwner>, options: LockOptions, signal?: Signal, transactionToken?: string): Promise<bigint>;
/** A lock of this process. Its lease is renewed in the background until `release`. */
export declare class NamedLock {
    #private;
    readonly name: string;
    /** The fencing token: higher than that of every earlier grant. */
    readonly token: bigint;
    private constructor();
    /** False once the lock is released or its lease may have expired. It never becomes true again. */
    get held(): boolean;
    /** Aborted when the lock is lost or released. */
    get signal(): AbortSignal;
    /** If this rejects, the lock becomes free when its lease expires. */
    release(): Promise<void>;
}

import type { Signal } from './signal.js';
export declare class Deadline {
    #private;
    constructor(ms: number);
    /** Whole milliseconds, never negative. */
    get left(): number;
}
/** The caller's signal interrupted a call or a sleep; `reason` is the signal's. The request may have taken effect. */
export declare class Interrupted extends Error {
    readonly reason: unknown;
    constructor(reason: unknown);
}
/** Rejects only with Interrupted. */
export declare function sleep(ms: number, signal?: Signal): Promise<void>;
/** Delays between retries. They double from 10 ms, have jitter so that clients do not retry simultaneously, and are
 * never shorter than the server requested. */
export declare class Backoff {
    #private;
    readonly most: number;
    constructor(most?: number);
    next(atLeast?: number): number;
}
export declare function rethrowInterrupted(error: unknown): never;
/** Whether `work` settles before the timeout expires or the signal is aborted. Never rejects. */
export declare function finishesWithin(work: Promise<unknown>, ms: number, signal?: Signal): Promise<boolean>;
/** Orders levels, savepoints, statements and calls. */
export declare const tick: () => number;

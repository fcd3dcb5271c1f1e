import { Deadline } from '../values/time.js';
/** What came of one attempt. `passes`: nothing was kept, and another one may well succeed. */
export type Run<T> = {
    readonly result: T | undefined;
} | FailedRun;
export interface FailedRun {
    readonly error: unknown;
    readonly passes: boolean;
    readonly notBegun?: boolean;
}
export declare function retryDeadline({ retryForMs }: {
    retryForMs?: number;
}): Deadline;
export declare function repeat<T>(attempt: () => Promise<Run<T>>, signal: AbortSignal | undefined, mayRetry: (failed: FailedRun) => boolean): Promise<T | undefined>;

import { Deadline } from '../values/time.js';
/** The result of one attempt. `transient`: nothing was kept, and another attempt may succeed. */
export type Run<T> = {
    readonly result: T | undefined;
} | FailedRun;
export interface FailedRun {
    readonly error: unknown;
    readonly transient: boolean;
    readonly notBegun?: boolean;
}
export declare function retryDeadline({ retryForMs }: {
    retryForMs?: number;
}): Deadline;
export declare function repeat<T>(attempt: () => Promise<Run<T>>, signal: AbortSignal | undefined, mayRetry: (failed: FailedRun) => boolean): Promise<T | undefined>;

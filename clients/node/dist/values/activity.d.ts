import { AssentError } from './errors.js';
import { type Task } from './scope.js';
export declare const clientClosed: () => AssentError;
export declare class Activity {
    #private;
    constructor();
    /** Aborted when the client stops waiting and disconnects. */
    get closed(): AbortSignal;
    /** Refuses new work after `close`, except that of a task which is being waited for. */
    admit(): void;
    /** For work that calls the application. `close` waits for it for at most `limitMs` from now. */
    run<T>(limitMs: number, work: (task: Task) => Promise<T>): Promise<T>;
    /** For work that has time limits of its own. */
    track<T>(work: (task: Task) => Promise<T>, limitMs?: number): Promise<T>;
    /** For a wait for the outcome that commit hooks or held sessions need. */
    poll<T>(outcome: Promise<T>): Promise<T>;
    /** Waits for all work, and calls `disconnect` once. A call from inside a task returns when only such tasks remain. */
    close(disconnect: () => Promise<void>): Promise<void>;
}

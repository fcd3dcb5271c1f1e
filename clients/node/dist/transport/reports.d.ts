import { type Coordinators } from './coordinators.js';
export declare const REPORT_FOR_MS = 1000;
export declare class Reports {
    #private;
    readonly coordinators: Coordinators;
    readonly field: 'gids' | 'unused';
    /** With `unused` it reports the gtrids of unused transactions instead. */
    constructor(coordinators: Coordinators, field?: 'gids' | 'unused');
    add(gids: readonly string[]): void;
    /** Takes the oldest reports of one group for a request that is about to be sent. If it fails, `add` them again: a
     * duplicate report is harmless. */
    take(group?: string): string[];
    /** Sends the queued reports. */
    flush(): Promise<void>;
    close(): Promise<void>;
}

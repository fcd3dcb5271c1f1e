import { type Coordinators } from './coordinators.js';
import { type Failure } from './failure.js';
import type { Caller } from './work-failure.js';
export declare const LOOKUP_INTERVAL_MS = 250;
export interface Candidates {
    readonly addresses: readonly string[];
    /** Set if the coordinators name no agent. */
    readonly missing?: Failure | undefined;
}
export declare class AgentDirectory {
    #private;
    readonly coordinators: Coordinators;
    readonly fallback: string | undefined;
    /** `fallback` is tried last, if it may be an agent that is not named by that address. */
    constructor(coordinators: Coordinators, fallback: string | undefined);
    expire(): void;
    close(): void;
    /** Asks the transaction's leader, unless a lookup has ended after `since`. Rejects only with Interrupted. */
    update(since: number, { gtrid, deadline, signal }: Caller): Promise<void>;
    find(resource: string): Candidates;
}

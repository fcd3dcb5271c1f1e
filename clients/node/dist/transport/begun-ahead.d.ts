import type { BeginReply } from '../generated/messages.js';
export interface Begun {
    readonly reply: BeginReply;
    /** When it was requested. */
    readonly since: number;
    /** `Coordinators.disruptions` when it was received. */
    readonly disruptions: number;
    /** How many transactions in a row were begun by a Commit, including this one. 0: it is from Begin. */
    readonly chain: number;
}
export declare class BegunAhead {
    #private;
    readonly coordinators: {
        readonly disruptions: number;
    };
    readonly discard: (unused: readonly Begun[]) => Promise<unknown>;
    constructor(coordinators: {
        readonly disruptions: number;
    }, discard: (unused: readonly Begun[]) => Promise<unknown>);
    /** `again`: the latest Commit has begun this transaction in time, or could have. */
    take(name: string): {
        begun: Begun | undefined;
        again: boolean;
    };
    noteCommit(name: string, sent: number): void;
    keep(name: string, begun: Begun): void;
    /** Also waits for the discards that the timer has started. */
    discardAll(): Promise<void>;
}

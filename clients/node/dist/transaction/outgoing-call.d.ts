import { CollectedCall } from '../branch/call-account.js';
import type { Enlistments } from './enlistments.js';
/** The transaction interface that a call uses. */
interface Caller {
    readonly enlistments: Enlistments;
    readonly gtrid: string;
    readonly contextForOneCall: string;
    promote(): Promise<void>;
}
export declare class OutgoingCall {
    #private;
    readonly tx: Caller;
    readonly host: string;
    /** Set if the transaction is still local. The headers can be read once it has resolved. */
    readonly promoting: Promise<void> | undefined;
    /** Set with safeguards. */
    readonly collected: CollectedCall | undefined;
    /** Throws if the transaction accepts no more work. */
    constructor(tx: Caller, host: string, method: string);
    /** The headers to send. `given` is the context that the application has set, if any. */
    headers(given?: string): Record<string, string>;
    /** Prevents the commit, and returns the error for a request that cannot carry the headers. */
    refuse(why: string): Error;
    /** The application receives this reply. Throws, and prevents the commit, if a success has no receipt. */
    reply(status: number, header: string, redirects: boolean): void;
    /** The application gets no reply, or an incomplete one. The coordinator finds out whether the call had effects. */
    fail(): void;
    /** The request is over. Unless it had a reply, it has failed. */
    close(): void;
    acknowledge(): void;
}
export {};

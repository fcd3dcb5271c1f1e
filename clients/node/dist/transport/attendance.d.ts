import { type Tls } from './tls.js';
/** One Attend call for each leader. A cluster with several groups has several leaders. */
export declare class Attendance {
    #private;
    readonly tls: Tls | undefined;
    readonly goodbye: (client: number) => Promise<unknown>;
    readonly flush: () => Promise<unknown>;
    /** The client id, which is sent with each Begin. */
    readonly client: number;
    /** `goodbye` notifies the coordinators that this client leaves its transactions to others. `flush` precedes it. */
    constructor(tls: Tls | undefined, goodbye: (client: number) => Promise<unknown>, flush: () => Promise<unknown>);
    /** Called when a transaction has begun at this endpoint. */
    attend(endpoint: string): void;
    leave(): Promise<void>;
}

import { type Tls } from './tls.js';
/** Several coordinators lead where there are several groups of them. */
export declare class Attendance {
    #private;
    readonly tls: Tls | undefined;
    readonly goodbye: (client: number) => Promise<unknown>;
    readonly flush: () => Promise<unknown>;
    /** Goes with each Begin. */
    readonly client: number;
    /** `goodbye` tells the coordinators that this client leaves its transactions to others. `flush` precedes it. */
    constructor(tls: Tls | undefined, goodbye: (client: number) => Promise<unknown>, flush: () => Promise<unknown>);
    /** A transaction was begun there. */
    attend(endpoint: string): void;
    leave(): Promise<void>;
}

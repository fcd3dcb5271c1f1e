import { CallAccount } from './call-account.js';
import type { Rollbacks } from './rollbacks.js';
export declare class ServiceCalls {
    #private;
    readonly rollbacks: Rollbacks;
    readonly abort: () => void;
    readonly account: CallAccount;
    /** `abort` is called when a rollback leaves a call in effect. */
    constructor(rollbacks: Rollbacks, abort: () => void);
    begin(): void;
    /** `effects` is false if a receipt shows none, or if the coordinator will check for them. */
    end(effects: boolean): void;
    /** The application may be making a call that no interceptor sees. */
    noteUnseen(): void;
    /** Whether a call is running, or one that may have effects has ended after that time. */
    ranSince(time: number): boolean;
}

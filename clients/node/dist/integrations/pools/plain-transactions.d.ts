import type { Driver } from '../../drivers/driver.js';
import { type Method } from '../../values/patch.js';
declare class PlainTransaction {
    #private;
    readonly manual: boolean;
    /** Set by its BEGIN. */
    driver: Driver | undefined;
    /** The framework is in the application's function. */
    running: boolean;
    /** `manual`: the application ends it by a call, so nothing limits its mark to the code inside it. Such a mark does
     * not keep the previous one, which may be that of a concurrent task. */
    constructor(manual: boolean);
    get innermostOpen(): PlainTransaction | undefined;
}
export declare const inPlainTransaction: () => boolean;
export declare const hasPlainTransactions: () => boolean;
/** `begin` starts the framework's transaction around the function that it receives. */
export declare function runPlainTransaction(work: Method, begin: (work: Method) => unknown): unknown;
/** Call it synchronously from the application's call that begins a transaction without a function. */
export declare function expectManualTransaction(): PlainTransaction;
export declare function notePlainStatement(driver: Driver, sql: string): void;
export {};

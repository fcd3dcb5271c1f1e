import type { Borrower, Operation, StatementKind } from '../../drivers/borrower.js';
export declare class Checkouts {
    #private;
    readonly main: Borrower;
    /** The settings of `main` are those of the whole transaction. */
    constructor(main: Borrower);
    /** It was released, or its local transaction has ended. */
    finish(borrower: Borrower): void;
    /** Called before each statement. Returns the reason for refusing it, if any. */
    admit(borrower: Borrower, operation: Operation, kind: StatementKind, inLocal: boolean): string | undefined;
}

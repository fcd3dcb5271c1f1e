import type { Borrower, Operation, StatementKind } from '../drivers/borrower.js';
export declare const PRISMA_REFUSED: string;
export declare class PrismaCheckouts {
    #private;
    /** Call it when the statement is submitted. Undefined: it is refused. */
    admit(borrower: Borrower, operation: Operation, kind: StatementKind): Operation | undefined;
}

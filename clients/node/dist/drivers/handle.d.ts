import { type Borrower } from './borrower.js';
export declare const borrowerOf: (handle: unknown) => Borrower | undefined;
/** Another handle of the same borrower, whose operations go to `submit`. */
export declare function deriveHandle(handle: object, submit: Borrower['submit']): object;
export declare function makeHandle(connection: object, borrower: Borrower): object;

import type { Operation } from '../drivers/borrower.js';
import type { Message } from '../values/message.js';
import type { Branch } from './branch.js';
type Argument = string | Buffer | boolean | null;
interface Statement {
    readonly sql: string;
    readonly parameters: readonly Argument[];
}
export declare function publishStatement(message: Message, postgres: boolean): Statement;
/** `submit` passes the statement to the connection's guard. */
export declare function publishOn(branch: Branch, message: Message, submit: (operation: Operation) => void): Promise<void>;
/** Adds the remedy if the routine cannot be called. That error has no gtrid, so no AbortedError replaces it. */
export declare function withRemedy(error: unknown, resource: string): unknown;
export {};

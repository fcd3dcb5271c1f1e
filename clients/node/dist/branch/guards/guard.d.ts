import type { Borrower, Operation, StatementKind } from '../../drivers/borrower.js';
import { AssentError } from '../../values/errors.js';
import type { LocalCall } from '../../values/scope.js';
import type { SharedState } from '../shared-state.js';
import { type BranchSession } from './local-transactions.js';
/** Additional rules for a session that several checkouts of a pool share. */
export interface CheckoutRules {
    /** Called when a statement is submitted. Returns the operation to queue, or the reason for refusing it. */
    submit(borrower: Borrower, operation: Operation, kind: StatementKind): Operation | string;
    /** Called before a statement runs. Returns the reason for refusing it, if any. */
    admit(borrower: Borrower, operation: Operation, kind: StatementKind, inLocal: boolean): string | undefined;
    /** Called when a checkout is released. */
    finish(borrower: Borrower): void;
}
export type MakeGuard = (resource: string, state: SharedState, session: BranchSession) => Guard;
export declare class Guard {
    #private;
    readonly resource: string;
    readonly state: SharedState;
    readonly session: BranchSession;
    /** For `tx.connections`, and for calls that are made directly on the connection. */
    readonly main: Borrower;
    /** A failed statement that no rollback to a savepoint has undone. */
    failure: AssentError | undefined;
    /** The last failure, even if it was undone: the application may still throw it. */
    lastFailure: AssentError | undefined;
    /** The first failure that a new transaction might not have, even if it was undone. */
    transient: AssentError | undefined;
    /** The loss of the connection, which may happen between two statements. */
    lost: AssentError | undefined;
    /** The application has submitted a statement. */
    used: boolean;
    /** A local transaction has begun whose function, if it has one, this client does not see. */
    hadManualTransaction: boolean;
    constructor(resource: string, state: SharedState, session: BranchSession, makeRules?: (main: Borrower) => CheckoutRules);
    borrow(localCalls: readonly LocalCall[]): Borrower;
    /** The session may have settings or locks that the application meant to remove: it has discarded the connection, a
     * statement was refused, or the transaction failed before a borrower had finished. */
    get dirty(): boolean;
    /** Begins the branch for its first statement, and throws if that may not run. */
    begin(): Promise<void>;
    get streams(): boolean;
    get inLocalTransaction(): boolean;
    /** Counts a savepoint command that does not pass the queue. False: it must be submitted, to keep its place after
     * queued statements and after the savepoint of a local transaction. */
    bypass(): boolean;
    /** Runs statements of this client between those of the application. */
    interpose(work: () => Promise<void>): Promise<void>;
    /** Waits for a stream that the application has read or closed, and that the driver has yet to finish. */
    drainStream(): Promise<void>;
    /** Called before the commit: prevents it unless all work has succeeded. */
    checkComplete(): void;
    /** Refuses all further work. False: a statement is still running, and the connection must be closed. */
    stop(): Promise<boolean>;
    connectionLost(error: unknown): void;
    get waitsForStream(): boolean;
    /** Whether an error that the application has caught has ended the transaction. If so, it is recorded as the
     * failure. */
    hasGivenUp(): Promise<boolean>;
    /** The error for a statement that comes too late. */
    refusal(): unknown;
}

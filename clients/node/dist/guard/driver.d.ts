/** One connection. Creating its Driver intercepts the connection's methods for the rest of its life. */
export interface Driver {
    readonly connection: object;
    readonly family: 'pg' | 'mysql' | 'custom';
    /** Runs a statement past the guard, and returns its rows: of several statements, those of the first. */
    run(sql: string): Promise<unknown>;
    /** Closes the connection at once. */
    close(): unknown;
    /** Asks the server to cancel the running statement. */
    cancel?(): void;
    /** Whether the connection is known to be outside a transaction, without asking the server. */
    isIdle?(): boolean;
    /** Whether every statement that is sent through a method of the connection reaches the guard. */
    interceptsAll?(): boolean;
    /** A counter that grows with each statement, finished or running, that `run` did not send. */
    otherStatements?(): number;
    /** Unset where the server itself refuses to begin a branch inside a transaction. */
    inTransaction?(): Promise<boolean>;
}

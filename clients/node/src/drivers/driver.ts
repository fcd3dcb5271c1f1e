// The driver interface of the guard.

/** Holds back the statements that bypass the guard, which would be auto-committed before BEGIN. */
export interface Gate {
  /** Each such statement now calls `begin`, and waits for `open`. It fails if `begin` does. */
  close(begin: () => Promise<void>): void;
  open(): void;
  refuseWaiting(error: () => unknown): void;
}

/** The results of a text with several statements. */
export interface Watched {
  /** The rows of each statement. */
  readonly results: readonly unknown[];
  /** The server has sent a notice of any severity. */
  readonly warned: boolean;
}

/** One connection. Creating its Driver intercepts the connection's methods for the rest of its life. */
export interface Driver {
  readonly connection: object;
  readonly family: 'pg' | 'mysql' | 'custom';
  /** Set if the driver exposes it. */
  readonly serverVersion?: string | undefined;
  /** Runs a statement past the guard, and returns its rows: of several statements, those of the first. */
  run(sql: string): Promise<unknown>;
  /** PostgreSQL: runs one statement with parameters past the guard. */
  runWith?(sql: string, parameters: readonly unknown[]): Promise<unknown>;
  /** PostgreSQL: like `run`. Unset if the driver may hide a notice. */
  readonly runWatched?: ((sql: string) => Promise<Watched>) | undefined;
  /** Closes the connection at once. */
  close(): unknown;
  /** Asks the server to cancel the running statement. */
  cancel?(): void;
  /** Whether the connection is known to be outside a transaction, without asking the server. */
  isIdle?(): boolean;
  /** Whether the transaction is known to have failed, so that PostgreSQL would answer COMMIT with a rollback. */
  hasFailed?(): boolean;
  /** Whether every statement that is sent through a method of the connection reaches the guard or the gate. */
  interceptsAll?(): boolean;
  readonly gate?: Gate;
  /** Unset where the server itself refuses to begin a branch inside a transaction. */
  inTransaction?(): Promise<boolean>;
}

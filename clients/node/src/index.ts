// What `import ... from 'assent'` gives.
export {Client, type ClientOptions, type OutcomeOptions, type RunOptions, type TransactionOptions} from './client.js';
export type {Transaction, Connections, BatchStatement, ExecuteOptions} from './transaction.js';
export {AbortedError, AssentError, AtomicityViolatedError, StatementError, UnknownOutcomeError, type ErrorCode}
  from './errors.js';
export {decimal, type Decimal} from './decimal.js';
export {currentTransaction, outside} from './scope.js';
export type {AskOptions, AskResult} from './ask.js';
export type {BatchOptions, ResourceStatement} from './batch.js';
export type {EnlistOptions} from './enlistments.js';
export type {Middleware, MiddlewareOptions} from './integrations/middleware.js';
export type {JoinOptions} from './join.js';
export type {LockOptions, NamedLock} from './locks.js';
export type {AgentAddresses} from './agents.js';
export type {BranchOptions, Isolation} from './agent-branch.js';
export type {BeginOptions} from './begin.js';
export type {Snapshot, SnapshotOptions} from './snapshot.js';
export type {TlsOptions} from './tls.js';
export type {Connectable, Lent, OwnConnection} from './connections.js';
export type {DateForm} from './dates.js';
export type {CommitOptions} from './ending.js';
export type {Abort, Outcome, OutcomeWord, PendingBranch} from './outcome.js';
export type {Parameter} from './parameters.js';
export type {AnyRow, Column, Result, RowStream} from './rows.js';
export type {AbortCause, BranchCause} from './wire/messages.js';

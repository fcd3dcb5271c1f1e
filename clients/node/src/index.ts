// What `import ... from 'assent'` gives.
export {Client} from './integrations/client.js';
export type {ClientOptions} from './api/connect.js';
export type {OutcomeOptions, RunOptions, TransactionOptions} from './api/client.js';
export type {Transaction, BatchStatement, ExecuteOptions} from './transaction/transaction.js';
export {AbortedError, AssentError, AtomicityViolatedError, StatementError, UnknownOutcomeError, type ErrorCode}
  from './values/errors.js';
export {decimal, type Decimal} from './values/decimal.js';
export {currentTransaction} from './transaction/transaction.js';
export {outside} from './values/scope.js';
export type {AskOptions, AskResult} from './api/ask.js';
export type {BatchOptions, ResourceStatement} from './api/batch.js';
export type {EnlistOptions} from './branch/pool.js';
export type {Middleware, MiddlewareOptions} from './integrations/middleware.js';
export type {JoinOptions} from './api/join.js';
export type {LockOptions, NamedLock} from './transaction/locks.js';
export type {AgentAddresses} from './transport/agents.js';
export type {Isolation} from './values/options.js';
export type {BranchOptions} from './branch/agent-branch.js';
export type {BeginOptions} from './transaction/begin-options.js';
export type {Snapshot, SnapshotOptions} from './api/snapshot.js';
export type {TlsOptions} from './transport/tls.js';
export type {Connectable, Connections, Lent, OwnConnection} from './branch/connections.js';
export type {DateForm} from './values/dates.js';
export type {CommitOptions} from './transaction/ending.js';
export type {Abort, Outcome, OutcomeWord, PendingBranch} from './values/outcome.js';
export type {Parameter} from './values/parameters.js';
export type {AnyRow, Column, Result, RowStream} from './values/rows.js';
export type {AbortCause, BranchCause} from './generated/messages.js';

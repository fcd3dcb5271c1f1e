// The public exports of the package.
import {Client as OwnClient} from './client.js';
import {shareAmongCopies} from './values/copies.js';
import * as calls from './integrations/calls/acknowledge.js';
import * as nest from './integrations/scopes/nest.js';
import * as transactions from './transaction/transaction.js';
import * as decimals from './values/decimal.js';
import * as errors from './values/errors.js';
import * as scope from './values/scope.js';

const shared = shareAmongCopies({
  Client: OwnClient, errors, currentTransaction: transactions.currentTransaction, decimal: decimals.decimal,
  nestAdapter: nest.nestAdapter, outside: scope.outside, acknowledge: calls.acknowledge,
});

// One by one, because TypeDoc omits functions from a destructuring declaration.
export const acknowledge = shared.acknowledge;
export const Client = shared.Client;
export const currentTransaction = shared.currentTransaction;
export const decimal = shared.decimal;
export const nestAdapter = shared.nestAdapter;
export const outside = shared.outside;
export const AbortedError = shared.errors.AbortedError;
export const AssentError = shared.errors.AssentError;
export const AtomicityViolatedError = shared.errors.AtomicityViolatedError;
export const StatementError = shared.errors.StatementError;
export const UnknownOutcomeError = shared.errors.UnknownOutcomeError;

export type Client = OwnClient;
export type AbortedError = errors.AbortedError;
export type AssentError = errors.AssentError;
export type AtomicityViolatedError = errors.AtomicityViolatedError;
export type StatementError = errors.StatementError;
export type UnknownOutcomeError = errors.UnknownOutcomeError;
export type {ErrorCode} from './values/errors.js';
export type {Decimal} from './values/decimal.js';
export type {ClientOptions} from './api/connect.js';
export type {OutcomeOptions, RunOptions, TransactionOptions} from './api/client.js';
export type {Transaction, BatchStatement, ExecuteOptions} from './transaction/transaction.js';
export type {AskOptions, AskResult} from './api/ask.js';
export type {BatchOptions, ResourceStatement} from './api/batch.js';
export type {EnlistOptions} from './branch/pool.js';
export type {FastifyHook, Middleware, MiddlewareOptions} from './integrations/http/middleware.js';
export type {ScopeOptions, Sources, Transactions} from './integrations/scopes/scope.js';
export type {NestAdapter, NestAdapterOptions, NestTransactionOptions} from './integrations/scopes/nest.js';
export type {TransactionOf} from './integrations/scopes/frameworks.js';
export type {JoinOptions} from './api/join.js';
export type {ServiceCall} from './transaction/manual-call.js';
export type {LockOptions, NamedLock} from './transaction/locks.js';
export type {AgentAddresses} from './transport/addresses.js';
export type {Isolation} from './values/options.js';
export type {BranchOptions} from './branch/agent-branch.js';
export type {BeginOptions} from './transaction/begin-options.js';
export type {Snapshot, SnapshotOptions} from './api/snapshot.js';
export type {TlsFileOptions, TlsOptions} from './transport/tls.js';
export type {Connectable, Connections, Lent, OwnConnection} from './branch/connections.js';
export type {DateForm} from './values/dates.js';
export type {CommitOptions} from './transaction/ending.js';
export type {Abort, Outcome, OutcomeWord, PendingBranch} from './values/outcome.js';
export type {PublishedMessage, PublishOptions} from './values/message.js';
export type {Parameter} from './values/parameters.js';
export type {AnyRow, Column, Result, RowStream} from './values/rows.js';
export type {AbortCause, BranchCause} from './generated/messages.js';

// Checks the statements on a managed pool that do not come through a scope's transaction objects.
import {mayWrite} from '../../branch/guards/sql.js';
import type {Pool} from '../../branch/pool.js';
import {refusing, type Recipient} from '../../drivers/borrower.js';
import type {Driver} from '../../drivers/driver.js';
import type {Enlistments} from '../../transaction/enlistments.js';
import {send, type Opening} from '../../transaction/member.js';
import {invalid} from '../../values/errors.js';
import {findScope, type Scope} from '../../values/scope.js';
import {inPlainTransaction, notePlainStatement} from './plain-transactions.js';

const HAZARD = 'a write inside client.scope has bypassed its transaction objects, and commits independently of it';
const REQUEST_HAZARD = "a joined request has written outside client.scope, independently of its caller's transaction";

/** `outermost`: the outermost scope has named it. */
interface TestConnection { readonly resource: string; readonly outermost: boolean }

/** In the test mode, the frameworks of a scope run on ordinary checkouts. */
const testConnections = new WeakMap<Enlistments, Map<Driver, TestConnection>>();

/** The innermost call of `client.scope` that the running code is in. */
export function runningScope(): Scope<Enlistments> | undefined {
  const scope = findScope<Enlistments>(({state}) => !state.ended);
  return scope?.opening ? scope : undefined;
}

/** The request that the middleware has joined, if the running code is in no other transaction. */
export function servingScope(): Scope<Enlistments> | undefined {
  const scope = findScope<Enlistments>(({state}) => !state.ended);
  return scope?.enlistments.servesRequest ? scope : undefined;
}

/** The code is a framework's hook that runs after its transaction, but before the end of the scope. */
export function isFinalHook({opening, level, enlistments}: Scope<Enlistments>): boolean {
  const {stage} = opening as Opening;
  return stage === 'threw' ? !level : stage === 'returned' && enlistments.links.testMode;
}

function refuse({state}: Enlistments, error: Error): Error {
  state.doom('CLIENT_ROLLBACK', error);
  return error;
}

/** Returns the error for a write that must not run, and then prevents the commit. */
export function checkWrite({enlistments, opening}: Scope<Enlistments>, sql: string, postgres: boolean):
  Error | undefined {
  if (!mayWrite(sql, postgres) || !enlistments.links.safeguards.apply(opening ? HAZARD : REQUEST_HAZARD)) {
    return undefined;
  }
  return refuse(enlistments, invalid(opening ? 'a statement that may write has bypassed the enclosing client.scope, ' +
    "and would commit independently of it: use the scope's transaction object, a nested scope, or outside()" :
    "a statement that may write would commit independently of this request's transaction: run it in client.scope, " +
    'or in outside()'));
}

/** As `checkWrite`, for any statement on an ordinary checkout. */
export function checkBypass(pool: Pool, sql: string, postgres: boolean): Error | undefined {
  const scope = runningScope() ?? servingScope();
  if (!scope || (scope.opening && isFinalHook(scope))) return undefined;
  const {enlistments} = scope;
  const stale = enlistments.call?.parking.sessions.on(pool)?.changed && /^\W*(SELECT|WITH)\b.*\bFROM\b/is.test(sql);
  return checkWrite(scope, sql, postgres) ?? (stale ? refuse(enlistments, invalid('a query on the pool would not see ' +
    'the earlier changes of this transaction: use the transaction object of client.scope, or outside()')) : undefined);
}

function checkInTestMode(scope: Scope<Enlistments>, pool: Pool, driver: Driver, sql: string): Error | undefined {
  const {enlistments, opening, level} = scope;
  const own = testConnections.get(enlistments) ?? new Map<Driver, TestConnection>();
  testConnections.set(enlistments, own);
  const {stage, resource} = opening as Opening;
  if (stage === 'opening' && !own.has(driver)) own.set(driver, {resource, outermost: !level});
  const connection = own.get(driver);
  enlistments.state.rollbacks.noteStatement(connection?.resource ?? driver, sql, driver.family === 'pg');
  if (stage === 'opening') return undefined;
  if (!connection) return checkBypass(pool, sql, driver.family === 'pg');
  if (/^\s*(COMMIT|ROLLBACK|RELEASE)\b/i.test(sql)) return undefined;
  const error = enlistments.promotion?.noteTestStatement(driver, connection.outermost);
  return error && refuse(enlistments, error);
}

/** The drivers lose the asynchronous context in their callbacks. An operation keeps it. */
const keepingContext: Recipient = {submit: send};

/** Sees each statement on an ordinary checkout. Undefined: it runs as usual. */
export function observeStatement(pool: Pool, driver: Driver, sql: string, safeguards: boolean): Recipient | undefined {
  const scope = runningScope();
  const tested = scope?.enlistments.links.testMode;
  const error = tested ? checkInTestMode(scope, pool, driver, sql) : checkBypass(pool, sql, driver.family === 'pg');
  if (error) return refusing(() => error);
  if (!tested || !testConnections.get(scope.enlistments)?.has(driver)) notePlainStatement(driver, sql);
  const hasCallbacks = driver.interceptsAll !== undefined;  // pg and mysql2.
  const observed = (scope ?? servingScope()) !== undefined || inPlainTransaction();
  return safeguards && hasCallbacks && observed ? keepingContext : undefined;
}

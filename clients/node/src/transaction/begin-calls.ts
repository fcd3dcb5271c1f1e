// Obtains transactions from the coordinators, and returns those that were not needed.
import {status} from '@grpc/grpc-js';
import type {Links} from '../branch/links.js';
import type {TemplateOffer} from '../branch/templates.js';
import {Begin, Commit, Get, type BeginReply} from '../generated/messages.js';
import type {Begun} from '../transport/begun-ahead.js';
import {ANY_GROUP, FIRST_GROUP, type Coordinators} from '../transport/coordinators.js';
import {isDenied, mayBeginAgain, type Failure} from '../transport/failure.js';
import {REPORT_FOR_MS, Reports} from '../transport/reports.js';
import {AssentError, type ErrorCode} from '../values/errors.js';
import {wordOf} from '../values/outcome.js';
import {ignore} from '../values/patch.js';
import type {Signal} from '../values/signal.js';
import {Deadline} from '../values/time.js';
import {performance} from '../values/timers.js';
import type {BeginPlan} from './begin-plan.js';

const TRACEPARENT = 'traceparent';
// A Commit begins the next transaction in its own group. With several groups, the load moves on after this many.
const CHAIN_MAX = 8;

export interface Obtained {
  readonly plan: BeginPlan;
  /** The plan's kind at that time. It changes if a session loses its mark. */
  readonly kind: string | undefined;
  readonly begun: Begun;
  readonly remainingMs: number;
  /** The coordinator's reply to that header. */
  readonly traceparent: string;
  /** Its Commit should begin the next transaction of the same plan. */
  readonly again: boolean;
}

/** Takes a transaction that was begun ahead, or calls Begin. Rejects with an AssentError, or Interrupted. */
export async function obtain(plan: BeginPlan, forMs: number, signal: Signal | undefined): Promise<Obtained> {
  const {links: {ahead, coordinators}, kind, traceparent} = plan;
  const {begun, again = false} = kind === undefined ? {} : ahead.take(kind);
  if (begun) {
    // The coordinator allows for the wait only if a Commit has begun the transaction.
    const remainingMs = begun.reply.remainingMs - (begun.chain > 0 ? 0 : performance.now() - begun.since);
    const movesOn = coordinators.severalGroups && begun.chain >= CHAIN_MAX;
    return {plan, kind, begun, remainingMs, traceparent: '', again: again && !movesOn};
  }
  const headers = traceparent ? new Map([[TRACEPARENT, traceparent]]) : undefined;
  const fresh = await callBegin(plan, new Deadline(forMs), signal, headers);
  const {remainingMs} = fresh.reply;
  return {plan, kind, begun: fresh, remainingMs, traceparent: headers?.get(TRACEPARENT) ?? '', again};
}

/** If an active transaction has the same key, this waits for its outcome. */
async function callBegin(plan: BeginPlan, giveUp: Deadline, signal: Signal | undefined,
  headers: Map<string, string> | undefined): Promise<Begun> {
  const {links: {coordinators, reports, attendance, templates}, options: {clientKey}} = plan;
  for (;;) {
    // With several groups it is not known which of them receives the call.
    const finished = coordinators.severalGroups ? [] : reports.take();
    const since = performance.now();
    const {offer} = templates;
    const {reply, endpoint, failure} = await coordinators.call(Begin, {...plan.request(offer), finished},
      {giveUp, mayRepeat: mayBeginAgain, signal, headers, group: plan.snapshotOf ? FIRST_GROUP : ANY_GROUP});
    if (reply) {
      coordinators.noteBegun(reply, endpoint);
      attendance.attend(endpoint);
      return readBegun(plan.links, offer, reply, since, 0);
    }
    reports.add(finished);
    if (plan.snapshotOf && failure.code === status.FAILED_PRECONDITION) {
      throw new AssentError('UNAVAILABLE', failure.message, {retryable: true});
    }
    const {gtrid, reason} = failure;
    if (reason !== 'KEY_IN_USE' || !gtrid || giveUp.left === 0) throw beginError(failure, clientKey);
    const waited = await coordinators.call(Get, {gtrid}, {
      giveUp, signal, settled: ({transaction}) => wordOf(transaction?.outcome ?? 'UNKNOWN') !== 'UNKNOWN'});
    // Get is denied at once if the transaction belongs to another service.
    if (waited.failure || giveUp.left === 0) throw beginError(failure, clientKey);
  }
}

/** Expands the templates of a reply. If that fails, it discards the transaction and throws. */
export function readBegun({ahead, coordinators: {disruptions}}: Links, offer: TemplateOffer, reply: BeginReply,
  since: number, chain: number): Begun {
  try {
    return {reply: {...reply, branches: reply.branches.map((one) => offer.expand(one))}, since, disruptions, chain};
  } catch (error) {
    ahead.discard([{reply, since, disruptions, chain}]).catch(ignore);
    throw error;
  }
}

export function beginError(failure: Failure, clientKey = ''): AssentError {
  const {message, gtrid, reason} = failure;
  if (reason === 'KEY_IN_USE') {
    return new AssentError('KEY_IN_USE', `client key ${JSON.stringify(clientKey)} belongs to transaction ${gtrid}, ` +
      'which is still active: retry once client.outcomeOf(error.gtrid) reports its outcome',
    {gtrid, retryable: true});
  }
  const code: ErrorCode = isDenied(failure) ? 'ACCESS_DENIED' : reason === 'UNKNOWN_RESOURCE' ? 'UNKNOWN_RESOURCE' :
    failure.code === status.RESOURCE_EXHAUSTED ? 'LIMIT' : mayBeginAgain(failure) ? 'UNAVAILABLE' : 'INVALID_ARGUMENT';
  return new AssentError(code, `${message}. No transaction was begun`, {retryable: mayBeginAgain(failure)});
}

/** Ends transactions that have done no work. */
export async function discard(coordinators: Coordinators, unused: readonly Begun[]): Promise<void> {
  const report = new Reports(coordinators, 'unused');
  report.add(unused.map(({reply}) => reply.gtrid));
  await report.close();
  // A transaction from Begin is not discarded by an older coordinator, or if it has a branch. Unlike Rollback, an empty
  // Commit is not listed as an abort.
  await Promise.all(unused.filter(({chain}) => chain === 0).map(({reply: {gtrid, token, branches, onePhase}}) =>
    coordinators.call(Commit, {
      gtrid, token, localCommit: onePhase ? 'NEVER' : undefined,
      tickets: branches.map(({gid}) => ({gid, readOnly: true})),
    }, {giveUp: new Deadline(REPORT_FOR_MS)})));
}

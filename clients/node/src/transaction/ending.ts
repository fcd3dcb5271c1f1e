// Ends a transaction: decides whether to send Commit or Rollback, and which result or error the caller receives.
import type {Guard} from '../branch/guards/guard.js';
import type {Links} from '../branch/links.js';
import type {OwnBranches} from '../branch/own-branches.js';
import {causesOf, isCopiedRefusal, isSameError} from '../drivers/driver-errors.js';
import type {FinishJoinRequest} from '../generated/messages.js';
import {deniedWork, isDenied} from '../transport/failure.js';
import {AbortedError, AssentError, AtomicityViolatedError, heuristicOutcome, invalid, UnknownOutcomeError}
  from '../values/errors.js';
import {isTransientAbort, readReply, UNKNOWN, type Outcome} from '../values/outcome.js';
import {ignore} from '../values/patch.js';
import {Deadline, finishesWithin} from '../values/time.js';
import {warn} from '../values/warnings.js';
import type {Draft} from '../wire/codec.js';
import {EndingCalls} from './ending-calls.js';
import {HeldJoin} from './held-join.js';
import type {JoinCalls, JoinResult} from './join-calls.js';
import {LocalEnding} from './local-ending.js';
import {OnePhaseCommit} from './one-phase.js';
import type {State} from './state.js';
import {awaitVerdict} from './verdict.js';

export interface CommitOptions {
  /** When commit returns: once every database has `applied` the decision (it waits at most 5 s for that), or as soon as
   * the transaction is `decided`. Default: applied. */
  acknowledge?: 'applied' | 'decided';
}

export function checkAcknowledge({acknowledge}: CommitOptions): void {
  if (acknowledge && !['applied', 'decided'].includes(acknowledge)) {
    throw invalid(`acknowledge is ${JSON.stringify(acknowledge)}: pass 'applied' or 'decided'`);
  }
}

const ROLLBACK_FOR_MS = 5000;

export class Ending {
  /** Set by `leave`. It then has the branches that outlast the join, and the caller must call its `follow`. */
  held: HeldJoin | undefined;
  #committing: Promise<Outcome> | undefined;
  readonly #calls: EndingCalls;
  readonly #onePhase: OnePhaseCommit;
  readonly #local: LocalEnding;

  /** `join` is set if the coordinator tracks this join. */
  constructor(readonly state: State, readonly links: Links, readonly own: OwnBranches, readonly join?: JoinCalls) {
    this.#calls = new EndingCalls(state, links, own);
    this.#onePhase = new OnePhaseCommit(state, links, own, this.#calls);
    this.#local = new LocalEnding(state, own);
  }

  /** Concurrent calls share the result of the commit in progress. */
  async commit(options: CommitOptions): Promise<Outcome> {
    const {state, links} = this;
    const committing = this.#committing ??=
      links.activity.track(() => this.#commit(options)).finally(() => { this.#committing = undefined; });
    // The signal ends only the wait. The commit continues, because its branches hold locks.
    if (!state.signal.aborted && !await finishesWithin(committing, Infinity, state.signal) && state.commitSent) {
      throw this.#unknown('the caller stopped waiting');
    }
    return this.#tell(await committing);
  }

  /** Rolls back without checking that this process owns the transaction. */
  async rollback(): Promise<Outcome> {
    this.state.ended = true;
    this.state.rollsBack = true;
    if (this.state.localCommitSent) await this.#committing;
    const outcome = this.state.final ?? await this.links.activity.track(() => this.rollBack(ROLLBACK_FOR_MS));
    this.#keep(outcome);
    return outcome;
  }

  async rollbackByCaller(): Promise<void> {
    const {state} = this;
    this.#checkOwner();
    state.stop(new AssentError('NOT_ACTIVE', 'rollback was called', {gtrid: state.gtrid}));
    const {outcome, why} = state.final ?? await this.rollback();
    if (this.violation) throw this.violation;
    if (outcome === 'ABORTED' || !state.commitSent && outcome !== 'COMMITTED') return;
    if (outcome !== 'COMMITTED') throw this.#unknown(why);
    throw new AssentError('NOT_ACTIVE', `transaction ${state.gtrid} can't be rolled back: it has already committed`,
      {gtrid: state.gtrid});
  }

  async giveUp(thrown: unknown): Promise<unknown> {
    const {state} = this;
    const first = state.doomed?.error;
    const error = isSameError(thrown, first) ? first : thrown;
    // The function has already called commit or rollback, and that result is final.
    if (state.ended) return this.violation ?? error;
    const failure = this.#failureBehind(error);
    if (failure) state.doom('BRANCH_VOTED_NO', failure);
    const refused = state.doomed !== undefined && isCopiedRefusal(error);
    state.doom('CLIENT_ROLLBACK', error);
    state.ended = true;
    state.stop(error);
    const {abort} = await this.rollback();
    // The driver reports only a cancelled statement; the coordinator knows why it was cancelled.
    const cancelled = abort?.reason === 'SELF_DEADLOCK' ||
      (failure !== undefined && !failure.retryable && abort?.branchCause === 'DEADLOCK');
    const ours = error instanceof AssentError && error.gtrid === state.gtrid;
    return this.violation ?? (ours || refused || cancelled ? state.abortedError(abort) : error);
  }

  protected get guards(): readonly Guard[] { return this.own.all.map(({guard}) => guard); }

  /** The failed statement that explains why the function threw. */
  #failureBehind(thrown: unknown): AssentError | undefined {
    const {guards} = this;
    // In a join, the web framework may have replaced the error with a response.
    const joined = this.state.origin === 'joined';
    const wasThrown = (error: unknown): boolean => causesOf(thrown).some((cause) => isSameError(cause, error));
    return guards.find(({failure}) => failure)?.failure ?? guards.map((guard) => guard.lastFailure)
      .find((failure) => failure && (wasThrown(failure.cause) || (joined && failure.retryable))) ??
      guards.find(({lost}) => lost)?.lost;
  }

  /** Whether an error of the application or its framework stems from a transient failure of this transaction. */
  causedByTransient(error: unknown, mayBeReplaced: boolean): boolean {
    const {doomed, final} = this.state;
    if (error instanceof AbortedError) return false;
    const abort = final?.abort;
    if (abort && abort.branchCause !== 'UNSPECIFIED' && isTransientAbort(abort)) return true;  // In a joined service.
    const first = doomed?.error;
    if (!(first instanceof AssentError && this.state.abortedError(abort).retryable)) return false;
    // After a lost connection, a framework may throw the error of its own cleanup instead.
    return mayBeReplaced || first.branchCause === 'CONNECTION_LOST' || causesOf(error).some((cause) =>
      isSameError(cause, first) || isSameError(cause, first.cause) || isCopiedRefusal(cause));
  }

  /** The last step of a join. Afterwards the transaction's owner may commit the join's work. */
  async leave(result: JoinResult): Promise<void> {
    const {state, own, join} = this;
    await this.#prepare();
    if (state.doomed) {
      const {abort} = await this.rollback();
      throw this.violation ?? state.abortedError(abort);
    }
    if (!join) return;
    const held = this.held = new HeldJoin(state, this.links, join,
      own.take(({finisher, stage}) => finisher === 'APP' && stage === 'prepared'));
    const aborted = await this.finishJoin(join, {...result, ...held.admit()});
    if (!aborted) return;
    await Promise.all([own.finish('ABORTED'), held.finish('ABORTED')]);
    throw state.abortedError(aborted.abort);
  }

  /** Sends a successful FinishJoin. Returns the outcome if the transaction has aborted. */
  protected async finishJoin(join: JoinCalls, request: Draft<FinishJoinRequest>): Promise<Outcome | undefined> {
    const {state} = this;
    const {reply, failure} = await join.finish(request);
    if (join.receipt) return undefined;
    // An unconfirmed FinishJoin may have arrived, so only a confirmed rollback proves that the work does not count.
    const told = reply ? readReply(reply) : await this.#calls.rollback(ROLLBACK_FOR_MS);
    const {outcome} = told;
    if (outcome === 'COMMITTED') return undefined;
    if (outcome !== 'ABORTED') throw this.#unknown(`the whole join may commit: ${failure?.message ?? outcome}`);
    if (failure && isDenied(failure)) state.doom('BRANCH_VOTED_NO', deniedWork(failure, {gtrid: state.gtrid}));
    else if (failure) state.doom('CLIENT_ROLLBACK', new AssentError('UNAVAILABLE', failure.message, {retryable: true}));
    return told;
  }

  async close(): Promise<void> {
    const {state} = this;
    if (!state.ended && state.origin === 'begun') {
      state.stop(new AssentError('NOT_ACTIVE', 'the transaction was closed', {gtrid: state.gtrid}));
      await this.rollback();
      if (this.violation) warn(this.violation.message);
    }
    if (this.#committing) void this.#committing.catch(ignore).then(() => { this.own.leave(); });
    else this.own.leave();
    state.forgetSignal();
  }

  async #commit({acknowledge = 'applied'}: CommitOptions): Promise<Outcome> {
    const {state, links} = this;
    if (state.final) return state.final;
    if (state.origin === 'committed-before') return {...UNKNOWN, outcome: 'COMMITTED'};
    this.#checkOwner();
    const alone = state.local ? await this.#local.end() :
      state.onePhase && !state.commitSent ? await this.#onePhase.attempt() : undefined;
    const outcome = alone ??
      await (state.localCommitSent ? this.#onePhase.resolve(links.commitForMs) : this.#commitInTwoPhases(acknowledge));
    this.#keep(outcome);
    return outcome;
  }

  async #commitInTwoPhases(acknowledge: CommitOptions['acknowledge']): Promise<Outcome> {
    const {state, links: {commitForMs}} = this;
    if (!state.commitSent) {
      if (state.mayCommit() && this.own.needPreparing) this.#calls.seal();
      await this.#prepare();
    }
    state.rollsBack ||= state.doomed !== undefined;
    return state.rollsBack ? this.rollBack(commitForMs) : this.#endOwn(acknowledge, new Deadline(commitForMs));
  }

  async #prepare(): Promise<void> {
    const {state, own} = this;
    state.ended = true;
    const failure = state.mayCommit() ? await own.prepare(Boolean(state.obtained?.plan.options.clientKey)) : undefined;
    if (state.signal.aborted) state.doom('CLIENT_ROLLBACK', state.signal.reason);
    if (failure) state.doom('BRANCH_VOTED_NO', failure.error);
  }

  protected get violation(): AssentError | undefined {
    const {gtrid, escapedIn, doomed, final, vanished} = this.state;
    if (final?.heuristic) return heuristicOutcome(gtrid, vanished.length === 1 ? vanished[0]?.resource : undefined);
    return escapedIn === undefined ? undefined : new AtomicityViolatedError(gtrid, escapedIn, doomed?.error);
  }

  /** Records a known outcome, and releases the connections. */
  #keep(outcome: Outcome): void {
    if (outcome.outcome === 'UNKNOWN') return;
    this.state.final = outcome;
    this.own.leave();
  }

  protected async rollBack(forMs: number): Promise<Outcome> {
    if (this.state.local) return this.#local.end();
    if (this.state.localCommitSent) return this.#onePhase.resolve(forMs);
    await this.own.abandon();
    const outcome =
      await (this.join?.abort(this.violation ?? this.state.doomed?.error, forMs) ?? this.#calls.rollback(forMs));
    await this.own.finish(outcome.outcome);
    return this.#needsVerdict(outcome) ? this.#awaitVerdict() : outcome;
  }

  #needsVerdict({outcome, applied, heuristic}: Outcome): boolean {
    return this.state.vanished.length > 0 && outcome === 'COMMITTED' && !applied && !heuristic;
  }

  #awaitVerdict(): Promise<Outcome> {
    this.own.leave();  // An agent cannot examine a branch that is tied to a live session.
    return awaitVerdict(this.state, this.links);
  }

  /** Commits, and finishes the branches on the application's connections. */
  async #endOwn(acknowledge: CommitOptions['acknowledge'], giveUp: Deadline): Promise<Outcome> {
    const first = await this.#send(acknowledge, giveUp);
    const {committed, failed} = await this.own.finish(first.outcome);
    this.links.reports.add(committed);
    if (this.#needsVerdict(first)) return this.#awaitVerdict();
    if (first.outcome !== 'COMMITTED' || first.heuristic || committed.length === 0) return first;
    const withoutOurs = (outcome: Outcome): Outcome => {
      const pending = outcome.pending.filter(({gid}) => !committed.includes(gid));
      return {...outcome, pending, applied: outcome.applied || (pending.length === 0 && !outcome.heuristic)};
    };
    const told = withoutOurs(first);
    // The coordinator did not wait for the other branches while ours were pending. If one of ours failed, it would not
    // wait in a second call either.
    if (told.applied || told.pending.length === 0 || failed || acknowledge === 'decided') return told;
    const again = await this.#send(acknowledge, giveUp, committed);
    return again.outcome === 'COMMITTED' ? withoutOurs(again) : told;
  }

  async #send(acknowledge: CommitOptions['acknowledge'], giveUp: Deadline, committed?: string[]): Promise<Outcome> {
    const {state, own} = this;
    state.commitSent = true;
    const {outcome} = await this.#calls.commit({
      acknowledgement: acknowledge === 'decided' ? 'DECIDED' : 'APPLIED',
      tickets: [...state.tickets.values(), ...own.tickets], giveUp, committed,
    });
    return outcome;
  }

  #tell(outcome: Outcome): Outcome {
    const {state} = this;
    if (this.violation) throw this.violation;
    if (outcome.outcome === 'COMMITTED') return outcome;
    if (outcome.outcome === 'ABORTED' || !state.commitSent) {
      // If the caller's signal aborted before Commit was sent, throw its reason, as fetch does.
      if (state.signal.aborted && state.doomed?.error === state.signal.reason) throw state.signal.reason;
      throw state.abortedError(outcome.abort);
    }
    throw this.#unknown(outcome.outcome === 'EXPIRED' ?
      'it has expired; inspect the databases' : outcome.why);
  }

  #unknown(why = ''): UnknownOutcomeError {
    const {gtrid, signal} = this.state;
    const advice = this.#onePhase.unprovable || this.state.local ? 'check the data' :
      'call client.outcomeOf(error.gtrid, {waitMs: 60000})';
    return new UnknownOutcomeError(`the outcome of transaction ${gtrid} is not known${why && `: ${why}`}. ` +
      `Do not repeat the work; ${advice}`, gtrid, signal.aborted ? signal.reason : undefined);
  }

  #checkOwner(): void {
    const {gtrid, origin} = this.state;
    if (origin !== 'joined') return;
    throw new AssentError('NOT_ACTIVE', `transaction ${gtrid} was joined: only the client that began it can end it; ` +
      'throw, or call rollbackOnly, to prevent the commit', {gtrid});
  }
}

// The state that this process keeps for one transaction between its calls (docs/internals/resumed-joins.md).
//
//   empty --> hooks --> parked --> prepared
//     \---------\---------\-----> ended
import type {Links} from '../../branch/links.js';
import type {AwaitJoinReply} from '../../generated/messages.js';
import {AssentError, AtomicityViolatedError, UnknownOutcomeError} from '../../values/errors.js';
import {readReply, type Outcome} from '../../values/outcome.js';
import {ignore} from '../../values/patch.js';
import {unscoped} from '../../values/scope.js';
import {Stop} from '../../values/signal.js';
import {warn} from '../../values/warnings.js';
import {CommitHooks} from '../commit-hooks.js';
import {Ending} from '../ending.js';
import {JoinCalls} from '../join-calls.js';
import type {State} from '../state.js';
import {ParkedSessions} from './parked-sessions.js';
import {Turns} from './turns.js';

type Stage =
  | 'empty'  // It ends with its last call, and the leader then discards it too.
  | 'hooks'  // Hooks wait for the outcome, but the leader expects no PREPARE.
  | 'parked'  // It has branches, and waits for the leader's order.
  | 'prepared'  // Only the outcome may end its branches.
  | 'ended';

export interface Visitor {
  /** Fails the call, and resolves when it runs no statement any more. Never rejects. */
  halt(error: unknown): Promise<void>;
}

export class Parking {
  readonly turns = new Turns();
  readonly sessions: ParkedSessions;
  #stage: Stage = 'empty';
  readonly #visitors = new Set<Visitor>();
  readonly #calls: JoinCalls;
  readonly #hooks: CommitHooks;
  /** Interrupts the current AwaitJoin. */
  #wait = new Stop();
  #aborted: Promise<Outcome> | undefined;

  /** `onClosed` is called when it accepts no more calls. */
  constructor(readonly state: State, readonly links: Links, readonly onClosed: (hadSessions: boolean) => void) {
    this.#calls = new JoinCalls(state, links);
    this.#hooks = new CommitHooks(state, links);
    this.sessions = new ParkedSessions(state, links, this.id, () => { this.#advance('parked'); });
  }

  get id(): string { return this.#calls.joinId; }
  get open(): boolean { return this.#stage !== 'prepared' && this.#stage !== 'ended'; }

  enter(call: Visitor): void { this.#visitors.add(call); }

  leave(call: Visitor): void {
    this.#visitors.delete(call);
    this.turns.leave(call);
    if (this.#visitors.size > 0 || !this.open) return;
    this.sessions.releaseUnused();
    if (this.#stage !== 'empty') return;
    this.#close('ended');
    this.state.stop(undefined);
  }

  /** `settle` receives whether the transaction has committed, after the hooks of earlier calls have run. */
  addHooks(settle: (committed: boolean) => Promise<void>): void {
    void this.#hooks.committed().then((committed) => committed ? undefined : settle(false));
    this.#hooks.add(() => settle(true));
    this.#advance('hooks');
  }

  /** Rolls the sessions back, and aborts the transaction as a failure of `join`. Never rejects. */
  abort(error: unknown, join = this.#calls): Promise<Outcome> {
    return this.open ? this.#aborted = this.#rollBack(error, () => join.abort(error)) :
      this.#aborted ?? join.abort(error);
  }

  #advance(to: 'hooks' | 'parked'): void {
    const from = this.#stage;
    if (from !== 'empty' && (from !== 'hooks' || to === 'hooks')) return;
    this.#stage = to;
    if (from === 'hooks') this.#wait.abort(null);
    else unscoped(() => { this.#start(); });
  }

  #close(stage: 'prepared' | 'ended'): void {
    this.onClosed(this.#stage === 'parked');
    this.#stage = stage;
    this.state.ended = true;
    this.#wait.abort(null);
  }

  /** `client.close` waits for it, as for a held join. */
  #start(): void {
    const {activity, holding} = this.links;
    const interrupt = (): void => { this.#wait.abort(null); };
    activity.closed.addEventListener('abort', interrupt);
    const running = this.#follow().catch((error: unknown) => {
      warn(`this service has failed to end its part of transaction ${this.state.gtrid}`, error);
    }).finally(() => {
      activity.closed.removeEventListener('abort', interrupt);
      holding.running.delete(running);
    });
    holding.running.add(running);
    void activity.poll(running);
  }

  async #follow(): Promise<void> {
    const {closed} = this.links.activity;
    let reply: AwaitJoinReply | undefined;
    for (let asked; this.open && asked !== this.#stage && !closed.aborted;) {
      asked = this.#stage;
      const signal = this.#wait = new Stop();
      reply = await (asked === 'parked' ? this.#calls.awaitOrder(signal) : this.#calls.awaitOutcome(signal));
    }
    if (!this.open) {
      await this.#aborted;
    } else if (this.#stage === 'hooks') {
      await this.#runHooks(reply);
    } else if (reply?.order === 'PREPARE' || (!reply && closed.aborted && this.#mayPrepareEarly)) {
      await this.#prepare();
    } else {
      await this.#giveUp(reply);
    }
  }

  /** On MariaDB and MySQL, PREPARE releases read locks. A client that has closed would not run the hooks. */
  get #mayPrepareEarly(): boolean {
    return this.#visitors.size === 0 && !this.#hooks.waiting && this.sessions.own.all.every(({postgres}) => postgres);
  }

  async #runHooks(reply: AwaitJoinReply | undefined): Promise<void> {
    this.#close('ended');
    this.state.stop(undefined);
    this.sessions.releaseUnused();
    await this.#hooks.runWhenCommitted(Promise.resolve(reply));
  }

  async #prepare(): Promise<void> {
    this.#close('prepared');
    this.sessions.releaseUnused();
    this.sessions.seal();
    const ending = new Ending(this.state, this.links, this.sessions.own, this.#calls);
    // The caller receives the cause of a failure from the leader.
    const mayCommit = await ending.leave({}).then(() => true, (error: unknown) => error instanceof UnknownOutcomeError);
    await ending.close();
    this.#warnOfEscape();
    const decision = ending.held?.follow(mayCommit && this.#hooks.waiting);
    await Promise.all([decision, mayCommit && this.#hooks.runWhenCommitted(decision)]);
    this.#hooks.close();
  }

  #giveUp(reply: AwaitJoinReply | undefined): Promise<Outcome> {
    const {state, links: {activity: {closed}}} = this;
    const told = reply?.outcome === 'ABORTED' ? readReply(reply) : undefined;
    if (told) return this.#aborted = this.#rollBack(state.abortedError(told.abort), () => Promise.resolve(told));
    const why = closed.aborted ? 'the service is stopping' : 'the coordinator has not ordered the service to prepare';
    return this.abort(new AssentError('UNAVAILABLE', `${why}, so it has rolled back its part of the transaction`,
      {gtrid: state.gtrid, retryable: true}));
  }

  async #rollBack(error: unknown, report: () => Promise<Outcome>): Promise<Outcome> {
    const {state, sessions} = this;
    this.#close('ended');
    state.doom('CLIENT_ROLLBACK', error);
    await Promise.all([...this.#visitors].map((call) => call.halt(error)));
    state.stop(error);
    await sessions.close();
    await sessions.own.abandon().catch(ignore);
    sessions.own.leave();
    this.#hooks.close();
    this.#warnOfEscape();
    return report();
  }

  #warnOfEscape(): void {
    const {gtrid, escapedIn} = this.state;
    if (escapedIn !== undefined) warn(new AtomicityViolatedError(gtrid, escapedIn).message);
  }
}

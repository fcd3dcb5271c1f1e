// A branch on a database session that an agent holds. Calls run one at a time, in the order of submission.
import {Execute, ExecuteStream, Open, type BranchVerdict, type Column, type ExecutePart, type ResultSet, type Row,
  type Statement, type StatementResult} from '../generated/messages.js';
import {DEADLINE_SLACK_MS, sizeProblem, type Agent} from '../transport/agents.js';
import {encode} from '../transport/channel.js';
import {isServiceError} from '../transport/coordinators.js';
import {toFailure} from '../transport/failure.js';
import {readFailure, readRefusal, type WorkFailure} from '../transport/work-failure.js';
import {AssentError, invalid} from '../values/errors.js';
import {checkIsolation, checkOptions, type Isolation, type OptionTypes} from '../values/options.js';
import {needKind, toValues} from '../values/parameters.js';
import {Interrupted} from '../values/time.js';
import type {Draft, Method} from '../wire/codec.js';
import type {SharedState} from './shared-state.js';
import type {Links} from './links.js';

/** Options of the transaction's branch in one database. */
export interface BranchOptions {
  /** Unset: the database's default. */
  isolation?: Isolation;
  /** Enforced by the database. The branch needs no prepare or commit. */
  readOnly?: boolean;
  /** How long a statement waits for a lock; unset: the agent's default (5 s). */
  lockTimeoutMs?: number;
}

/** A statement with the database's own placeholders: $1, $2 on PostgreSQL, ? on MariaDB and MySQL. */
export interface Work {
  readonly sql: string;
  readonly parameters: readonly unknown[];
  /** A failure undoes only this statement, and the transaction continues. */
  readonly keepOnError?: boolean | undefined;
}

/** A statement that depends on the kind of database. */
type WorkByKind = (postgres: boolean) => Work;

const OPTIONS: OptionTypes<BranchOptions> = {isolation: 'string', readOnly: 'boolean', lockTimeoutMs: 'any'};

function check(options: BranchOptions): void {
  checkOptions('open', options, OPTIONS);
  const {isolation, lockTimeoutMs = 0} = options;
  checkIsolation(isolation);
  if (!(lockTimeoutMs >= 0 && lockTimeoutMs < 2 ** 32)) {
    throw invalid(`lockTimeoutMs is ${lockTimeoutMs}: pass milliseconds, such as 2000`);
  }
}

export class AgentBranch {
  #gid: string | undefined;  // Set once the branch is open.
  #seq = 0;  // The sequence number of the last call that ran statements.
  #prepared = false;
  #last: Promise<unknown> = Promise.resolve();
  #agent: Agent | undefined;  // The agent that opened the branch.

  constructor(readonly resource: string, readonly options: BranchOptions, readonly state: SharedState,
    readonly links: Links, readonly nextOpenId: () => string) {
    check(options);
  }

  /** Opens the branch, unless it is already open. */
  open(): Promise<void> {
    return this.#inTurn(async () => {
      if (this.#gid === undefined) await this.#open([], false);
    });
  }

  /** Runs statements in one call; the first call is Open. `last`: no further statements follow, so the agent prepares
   * the branch immediately. */
  run(works: readonly (Work | WorkByKind)[], last: boolean): Promise<StatementResult[]> {
    return this.#inTurn(async () => {
      const statements = [];
      for (const work of works) {
        statements.push(await this.#write(typeof work === 'function' ? work(await this.#isPostgres()) : work));
      }
      const {results, verdict} = await (this.#gid === undefined ?
        this.#open(statements, last) : this.#execute(statements, last));
      for (const {error} of results) if (error) throw this.#fail(readRefusal(error, this.#place));
      if (results.length < statements.length) {
        throw this.#fail({dooms: 'BRANCH_LOST', error: new AssentError('INTERNAL',
          `${this.resource}: the agent returned no result for a statement; please report this`, this.#place)});
      }
      this.#prepared = last;
      if (verdict?.refusal) throw this.#fail(readRefusal(verdict.refusal, this.#place));
      if (verdict?.ticket) this.state.tickets.set(verdict.ticket.gid, verdict.ticket);
      return results;
    });
  }

  /** Yields rows as they arrive, with their columns. If the caller stops early, the remaining rows are read and
   * discarded. The call is not retried: after a lost reply the transaction can only roll back. */
  async* stream(work: Work): AsyncGenerator<Part, void, void> {
    let leave = (): void => undefined;
    await new Promise<void>((enter, refuse) => {
      this.#inTurn(() => {
        enter();
        return new Promise<void>((resolve) => { leave = resolve; });
      }).catch(refuse);
    });
    try {
      const statement = await this.#write(work);
      if (this.#gid === undefined) await this.#open([], false);
      yield* this.#stream(statement);
    } finally {
      leave();
    }
  }

  async* #stream(statement: Draft<Statement>): AsyncGenerator<Part, void, void> {
    const request = encode(ExecuteStream, {gid: this.#gid, seq: this.#seq + 1, statements: [statement]});
    const tooLarge = sizeProblem(request);
    if (tooLarge) throw new AssentError('LIMIT', `${this.resource}: ${tooLarge}`, this.#place);
    const {channel} = this.#agent as Agent;
    const timeoutMs = this.state.deadline.left + DEADLINE_SLACK_MS;
    const parts = channel.stream(ExecuteStream, request, {timeoutMs, signal: this.state.signal});
    let columns: readonly Column[] = [];
    let begun = false;
    let end: ExecutePart | undefined;
    let refused: AssentError | undefined;
    const next = async (): Promise<ExecutePart | undefined> => {
      try {
        const {value} = await parts.next();
        if (value && !begun) this.#seq += 1;
        begun ||= value !== undefined;
        if (value?.end) end = value;
        if (value?.error) refused = this.#fail(readRefusal(value.error, this.#place));
        return value ?? undefined;
      } catch (error) {
        if (end) return undefined;  // The result is complete, regardless of the call's final status.
        if (!isServiceError(error)) throw this.#interrupted(error);
        const failure = toFailure(error, `ExecuteStream on ${this.resource} at agent ${channel.endpoint}`);
        throw this.#fail(readFailure(failure, begun, 0, this.#place));
      }
    };
    try {
      for (let part = await next(); part; part = await next()) {
        if (part.columns.length > 0) columns = part.columns;
        const {rows, moreResults} = part;
        if (rows.length + moreResults.length > 0) yield {columns, rows, moreResults};
      }
    } finally {
      // Drains the stream if the caller left the loop early.
      while (!end && !this.state.doomed && !this.state.signal.aborted && await next()) continue;
    }
    if (refused) throw refused;
    if (!end) {
      throw this.#fail({dooms: 'BRANCH_LOST', error: new AssentError('INTERNAL',
        `${this.resource}: the agent sent an incomplete result; please report this`, this.#place)});
    }
  }

  async #write({sql, parameters, keepOnError}: Work): Promise<Draft<Statement>> {
    if (typeof sql !== 'string') throw invalid(`the statement for ${this.resource} must be a string`);
    if (!Array.isArray(parameters)) {
      throw invalid(`the parameters of a statement for ${this.resource} must be an array: write [7], not 7`);
    }
    const postgres = needKind(parameters) && await this.#isPostgres();
    return {sql, parameters: toValues(parameters, {postgres, dates: this.links.dates}), keepOnError};
  }

  async #isPostgres(): Promise<boolean> {
    const {kinds} = this.links;
    // Opening the branch first gives the clearest error if the agent does not serve the resource.
    if (!kinds.knows(this.resource) && this.#gid === undefined) await this.#open([], false);
    return kinds.isPostgres(this.resource, this.state.gtrid);
  }

  async #open(statements: Draft<Statement>[], prepare: boolean): Promise<Answered> {
    const {isolation, readOnly = this.state.isSnapshot, lockTimeoutMs} = this.options;
    const reply = await this.#call(Open, {
      gtrid: this.state.gtrid, resource: this.resource, openId: this.nextOpenId(), token: this.state.token,
      isolation, readOnly, lockTimeoutMs, statements, prepare,
    });
    this.#gid = reply.gid;
    this.#seq = Math.min(statements.length, 1);  // Open with statements counts as the first call.
    return reply;
  }

  async #execute(statements: Draft<Statement>[], prepare: boolean): Promise<Answered> {
    const reply = await this.#call(Execute, {gid: this.#gid, seq: this.#seq + 1, statements, prepare});
    this.#seq += 1;
    return reply;
  }

  async #call<Request, Reply>(method: Method<Request, Reply>, request: Draft<Request>): Promise<Reply> {
    try {
      const {reply, failed, agent} = this.#agent === undefined ?
        await this.links.agents.first(method, request, this.resource, this.state) :
        {...await this.#agent.work(method, request, this.resource, this.state), agent: this.#agent};
      if (failed) throw this.#fail(failed);
      this.#agent = agent;
      return reply;
    } catch (error) {
      throw this.#interrupted(error);
    }
  }

  #inTurn<T>(work: () => Promise<T>): Promise<T> {
    const done = this.#last.then(() => {
      this.state.checkTakesWork();
      if (this.#prepared) {
        throw new AssentError('NOT_ACTIVE', `${this.resource} accepts no more statements in this transaction ` +
          'after one with {last: true}', this.#place);
      }
      return work();
    });
    this.#last = done.catch(() => undefined);
    return done;
  }

  get #place(): {gtrid: string; resource: string} { return {gtrid: this.state.gtrid, resource: this.resource}; }

  #fail({error, dooms}: WorkFailure): AssentError {
    if (dooms) this.state.doom(dooms, error);
    return error;
  }

  /** A call that the caller's signal interrupted may have taken effect. */
  #interrupted(error: unknown): unknown {
    if (!(error instanceof Interrupted)) return error;
    this.state.doom('CLIENT_ROLLBACK', error.reason);
    return error.reason;
  }
}

export interface Part {
  readonly columns: readonly Column[];
  readonly rows: readonly Row[];
  readonly moreResults: readonly ResultSet[];
}

interface Answered {
  readonly results: StatementResult[];
  readonly verdict?: BranchVerdict;
}

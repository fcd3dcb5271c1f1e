// Cached information about a connection's database session, so that no query is repeated.
import {randomUUID} from 'node:crypto';
import {inspect} from 'node:util';
import type {AppHeld, Finisher} from '../generated/messages.js';
import {performance} from '../values/timers.js';
import type {Draft} from '../wire/codec.js';
import type {Driver} from './driver.js';

// A pool that resets its connections removes every mark. After this many losses, the agent votes for the session.
const LOSSES_MAX = 3;

const sessions = new WeakMap<object, Session>();

/** The first field of a driver's rows, as text. */
export function firstValue(rows: unknown): string {
  let value = rows;
  while (typeof value === 'object' && value && !Buffer.isBuffer(value)) value = Object.values(value)[0];
  return String(value);
}

// A bare CONNECTION_ID() is answered by some proxies with a number of their own.
export const idQuery = ({family}: Driver): string =>
  family === 'pg' ? 'SELECT pg_backend_pid() AS id' : 'SELECT CONNECTION_ID() + 0 AS id';

const isMariadb = new WeakMap<Driver, boolean>();

/** For a connection to MariaDB or MySQL. It asks the server at most once. */
export function leadsToMariadb(driver: Driver, run: (sql: string) => Promise<unknown>): boolean | Promise<boolean> {
  return driver.serverVersion?.includes('MariaDB') ?? isMariadb.get(driver) ?? run('SELECT version()').then((rows) => {
    const found = firstValue(rows).includes('MariaDB');
    isMariadb.set(driver, found);
    return found;
  });
}

/** Names the cluster's incarnation and the resource whose agent verifies a session. */
export const verifierOf = (gtrid: string, resource: string): string => `${gtrid.split('.', 2).join('.')} ${resource}`;

export class Session {
  /** Identifies the session in its own votes (docs/internals/protocols.md 5.1). Empty: it does not vote. */
  mark: string;
  /** The statement that has set the mark. An upgraded coordinator may send another one. */
  markedBy = '';
  /** The evidence for the session's votes, by `verifierOf`. */
  readonly evidence = new Map<string, string>();
  #losses = 0;

  private constructor(readonly driver: Driver, readonly id: string, readonly since: number) {
    // An OwnConnection need not return rows, nor accept several statements in one text.
    this.mark = driver.family === 'custom' ? '' : randomUUID();
  }

  static known(driver: Driver): Session | undefined { return sessions.get(driver.connection); }

  static async identify(driver: Driver): Promise<Session> {
    const since = performance.now();
    const id = driver.family === 'custom' ? String((driver.connection as {connectionId: unknown}).connectionId) :
      firstValue(await driver.run(idQuery(driver)));
    const session = new Session(driver, id, since);
    sessions.set(driver.connection, session);
    return session;
  }

  /** For a branch whose agent votes. */
  describe(finisher: Finisher): Draft<AppHeld> {
    return {connectionId: this.id, finisher, ageMs: Math.min(Math.floor(performance.now() - this.since), 2 ** 32 - 1)};
  }

  /** For a branch that can vote for itself. `gtrid` is any transaction of the cluster that receives the description. */
  describeVoter(gtrid: string, resource: string): Draft<AppHeld> {
    const {mark, driver: {family, runWatched}} = this;
    if (!mark) return this.describe('APP');
    return {
      ...this.describe('APP'), mark, tells: true, evidence: this.evidence.get(verifierOf(gtrid, resource)) ?? '',
      positions: family === 'mysql' || runWatched !== undefined, proofs: true,
    };
  }

  loseMark(): void {
    this.mark = ++this.#losses < LOSSES_MAX ? randomUUID() : '';
    this.noteMarked('');
  }

  /** Only consecutive losses end its own votes. */
  noteOwnVote(): void { this.#losses = 0; }

  noteMarked(sql: string): void {
    this.markedBy = sql;
    this.evidence.clear();
  }

  /** The connection now leads to another session. */
  forget(): void { sessions.delete(this.driver.connection); }
}

/** For an OwnConnection to PostgreSQL. It leaves a transaction that it finds usable. */
export async function isInTransaction(run: (sql: string) => Promise<unknown>): Promise<boolean> {
  // A local setting outlives its statement only inside a transaction.
  await run("SELECT set_config('assent.probe', 'busy', true)");
  const rows = inspect(await run("SELECT 'assent:' || coalesce(nullif(current_setting('assent.probe', true), ''), " +
    "'idle')"));
  const [, state] = /assent:(busy|idle)/.exec(rows) ?? [];
  // Without rows, only a failing statement reveals the state, at the cost of a line in the server's log.
  return state ? state === 'busy' : run('SAVEPOINT assent_probe').then(() => true, () => false);
}

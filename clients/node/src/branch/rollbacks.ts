// Reports the rollbacks to savepoints that the application or its framework makes, for work outside the databases.
import {tick} from '../values/time.js';
import {defaultSyntax, kindsIn, SAVEPOINT_COMMAND} from './guards/sql.js';

interface Savepoint { readonly name: string; readonly at: number }

/** The session has lost its work since `time`. A session is its resource's name, if that is known. */
type Listener = (time: number, session: unknown) => void;

export class Rollbacks {
  #listeners: Set<Listener> | undefined;
  /** By session, oldest first: the savepoints since the first `watch`. Any other savepoint precedes that call. */
  #savepoints: Map<unknown, Savepoint[]> | undefined;
  /** By borrower: when its local transaction began, if that was after the first `watch`. */
  #begun: Map<object, number> | undefined;

  watch(listener: Listener): void {
    (this.#listeners ??= new Set()).add(listener);
    this.#savepoints ??= new Map();
    this.#begun ??= new Map();
  }

  /** Follows a local transaction that runs as a savepoint. */
  noteLocal(session: unknown, borrower: object, kind: 'begin' | 'commit' | 'rollback'): void {
    if (kind === 'rollback') this.#report(session, this.#begun?.get(borrower));
    if (kind === 'begin') this.#begun?.set(borrower, tick());
    else this.#begun?.delete(borrower);
  }

  /** Follows the savepoints of one session. */
  noteStatement(session: unknown, sql: string, postgres: boolean): void {
    if (!this.#savepoints || !/\b(SAVEPOINT|RELEASE|ROLLBACK)\b/i.test(sql)) return;
    const stack = this.#savepoints.get(session) ?? [];
    this.#savepoints.set(session, stack);
    const [, verb, name] = SAVEPOINT_COMMAND.exec(sql)?.map((part) => part.toUpperCase()) ?? [];
    if (!verb || !name) {
      // A savepoint whose name cannot be read may be any of them.
      const kinds = kindsIn(sql, defaultSyntax(postgres));
      if (kinds.includes('rollback-to')) this.#report(session);
      if (kinds.includes('select')) stack.length = 0;  // The kind of RELEASE.
    } else if (verb === 'SAVEPOINT') {
      stack.push({name, at: tick()});
    } else {
      const index = stack.map((one) => one.name).lastIndexOf(name);
      const releases = verb.startsWith('RELEASE');
      if (!releases) this.#report(session, stack[index]?.at);
      stack.length = Math.max(0, releases ? index : index + 1);
    }
  }

  #report(session: unknown, time = 0): void { for (const listener of this.#listeners ?? []) listener(time, session); }
}

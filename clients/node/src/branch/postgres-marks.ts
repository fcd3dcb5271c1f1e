// Statements that detect, inside PostgreSQL, a COMMIT or ROLLBACK that bypassed the guard. SET takes no snapshot, so
// the application can still start with SET TRANSACTION or LOCK TABLE. The checks report by failing, because an
// OwnConnection need not return rows.
import {inspect} from 'node:util';
import {causesOf} from '../drivers/driver-errors.js';
import {messageOf} from '../values/errors.js';

const SIGNAL = 'assent: unexpected transaction state';

const failIf = (setting: string, comparison: string): string =>
  `SELECT CAST(CASE WHEN coalesce(current_setting('assent.${setting}', true), '') ${comparison} ` +
  `THEN '${SIGNAL}' ELSE '0' END AS integer)`;

export const isMarkFailure = (error: unknown): boolean =>
  causesOf(error).some((cause) => messageOf(cause).includes(SIGNAL));

export class PostgresMarks {
  /** `gidIsSet`: the server's statements set assent.gid themselves. */
  constructor(readonly gid: string, readonly gidIsSet: boolean) {}

  /** After BEGIN. */
  get set(): string[] {
    return [...this.gidIsSet ? [] : [`SET LOCAL assent.gid = '${this.gid}'`], `SET assent.committed = '${this.gid}'`];
  }
  /** Before PREPARE or ROLLBACK. */
  get checkSame(): string { return failIf('gid', `<> '${this.gid}'`); }
  /** After ROLLBACK: a session setting survives only if its transaction was committed. */
  get checkUndone(): string { return failIf('committed', `= '${this.gid}'`); }
}

/** For an OwnConnection. It leaves a transaction that it finds usable. */
export async function isInTransaction(run: (sql: string) => Promise<unknown>): Promise<boolean> {
  // A local setting outlives its statement only inside a transaction.
  await run("SELECT set_config('assent.probe', 'busy', true)");
  const rows = inspect(await run("SELECT 'assent:' || coalesce(nullif(current_setting('assent.probe', true), ''), " +
    "'idle')"));
  const [, state] = /assent:(busy|idle)/.exec(rows) ?? [];
  // Without rows only a failure can tell, at the cost of a line in the server's log.
  return state ? state === 'busy' : run('SAVEPOINT assent_probe').then(() => true, () => false);
}

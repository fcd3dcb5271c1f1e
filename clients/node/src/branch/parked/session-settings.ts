// The settings of a parked session: its lock timeout, and those that one call must not pass on to the next.
import type {Operation} from '../../drivers/borrower.js';
import type {Driver} from '../../drivers/driver.js';
import {firstValue} from '../../drivers/session.js';
import type {Postponed} from '../postponed.js';

type Run = (sql: string) => Promise<unknown>;

/** This class itself serves an OwnConnection, which need not return rows. */
export class SessionSettings {
  constructor(readonly run: Run, readonly postponed: Postponed, readonly lockTimeoutMs: number) {}

  /** Called before BEGIN. The statement that it postpones precedes the first savepoint. */
  start(): Promise<void> { return Promise.resolve(); }

  /** Called before each statement of a call. */
  beforeStatement?(operation: Operation): Promise<void>;

  /** Postpones the statements that end a call. `onWritten` is called if their result shows that it has written. */
  release(savepoint: string, onWritten: () => void): void {
    this.postponed.add(`RELEASE SAVEPOINT ${savepoint}`);
    this.restore?.(onWritten);
  }

  protected restore?(onWritten: () => void): void;

  /** The statement that removes the settings that would outlast the transaction, if any. */
  get reset(): string { return ''; }
}

const literal = (text: string): string => `E'${text.replace(/['\\]/g, '$&$&')}'`;

// Row-level security reads names with a dot.
const CUSTOM_SETTING =
  /\b(?:RE)?SET\s+(?:(?:LOCAL|SESSION)\s+)?"?(\w+"?\."?[\w.]+)|\bset_config\s*\(\s*(?:'([^']+)'|\$(\d+))/gi;

class PostgresSettings extends SessionSettings {
  /** By name: the values with which each call starts. */
  readonly #initial = new Map<string, string>();
  #hasId = false;

  override async start(): Promise<void> {
    // After BEGIN, this query would fix the snapshot and the isolation level.
    const [role, path, timeoutMs] = JSON.parse(firstValue(await this.run(
      "SELECT json_build_array(current_setting('role'), current_setting('search_path'), " +
      "round(1000 * extract(epoch FROM current_setting('lock_timeout')::interval)))::text",
    ))) as [string, string, number];
    const limitMs = Math.min(timeoutMs || this.lockTimeoutMs, this.lockTimeoutMs || timeoutMs);
    this.#initial.set('role', role).set('search_path', path).set('lock_timeout', String(limitMs));
    if (limitMs !== timeoutMs) this.postponed.addFirst(`SET LOCAL lock_timeout = ${limitMs}`);
  }

  override async beforeStatement({sql, values}: Operation): Promise<void> {
    for (const [, plain, configured, number] of sql.matchAll(CUSTOM_SETTING)) {
      const bound: unknown = Array.isArray(values) ? values[Number(number) - 1] : undefined;
      const name = String(plain?.replaceAll('"', '') ?? configured ?? bound).toLowerCase();
      if (!/^[a-z_]\w*(\.[a-z_]\w*)+$/.test(name) || this.#initial.has(name)) continue;
      this.#initial.set(name, firstValue(await this.run(`SELECT coalesce(current_setting('${name}', true), '')`)));
    }
  }

  protected override restore(onWritten: () => void): void {
    const restore = [...this.#initial].map(([name, value]) => `set_config('${name}', ${literal(value)}, true)`);
    const query = `SELECT (txid_current_if_assigned() IS NOT NULL)::text AS id, ${restore.join(', ')}`;
    this.postponed.addFirst(query, (rows) => {
      const hadId = this.#hasId;
      this.#hasId = firstValue(rows) === 'true';
      if (this.#hasId && !hadId) onWritten();
    });
  }
}

const LOCK_WAITS = ['innodb_lock_wait_timeout', 'lock_wait_timeout'];

/** MariaDB and MySQL have no transaction-local settings, so a call sees the same settings as any user of the pool. */
class MysqlSettings extends SessionSettings {
  #reset = '';

  override get reset(): string { return this.#reset; }

  override async start(): Promise<void> {
    if (this.lockTimeoutMs === 0) return;
    const limit = Math.ceil(this.lockTimeoutMs / 1000);
    const before = firstValue(await this.run(`SELECT CONCAT_WS(' ', @@${LOCK_WAITS.join(', @@')})`)).split(' ');
    const longer = LOCK_WAITS.map((name, index) => ({name, seconds: Number(before[index])}))
      .filter(({seconds}) => seconds > limit);
    if (longer.length === 0) return;
    // A value that the application has set meanwhile stays.
    this.#reset = 'SET SESSION ' + longer.map(({name, seconds}) =>
      `${name} = CAST(IF(@@${name} = ${limit}, ${seconds}, @@${name}) AS UNSIGNED)`).join(', ');
    this.postponed.addFirst(`SET SESSION ${longer.map(({name}) => `${name} = ${limit}`).join(', ')}`);
  }
}

export const settingsOf = ({family}: Driver, run: Run, postponed: Postponed, lockTimeoutMs: number): SessionSettings =>
  new {pg: PostgresSettings, mysql: MysqlSettings, custom: SessionSettings}[family](run, postponed, lockTimeoutMs);

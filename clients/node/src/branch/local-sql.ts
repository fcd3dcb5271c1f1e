// The SQL of a transaction that is not yet registered with a coordinator, and of its promotion
// (docs/internals/promotion.md).
import {randomBytes} from 'node:crypto';
import {hasCondition} from '../drivers/driver-errors.js';
import type {Driver} from '../drivers/driver.js';
import {BranchStatements, BranchSteps} from '../generated/messages.js';
import {invalid} from '../values/errors.js';
import type {Registered} from './branch-sql.js';

const XA_FORMAT = 1095978572;

// MySQL ignores /*M! */. MariaDB with a binary log cannot recover a one-phase XA COMMIT, so there these write a commit
// marker and prepare. After a failure of xaCommit, the session may hold a prepared transaction, which an agent commits
// once the session has closed.
const xaEnd = (xid: string, name: string): string =>
  '/*M! BEGIN NOT ATOMIC DECLARE EXIT HANDLER FOR 1044, 1046, 1104, 1142, 1143, 1146, 1290, 1665, 1792 XA END ' +
  `${xid}; BEGIN IF @@log_bin AND @@sql_log_bin AND CONCAT(@@read_only) IN ('0', 'OFF') THEN SET @assent_before = ` +
  'IFNULL(@assent_writes, 0), @assent_writes = (SELECT SUM(variable_value) FROM information_schema.session_status ' +
  "WHERE variable_name IN ('HANDLER_WRITE', 'HANDLER_UPDATE', 'HANDLER_DELETE')); IF @assent_writes <> " +
  '@assent_before THEN BEGIN DECLARE EXIT HANDLER FOR 1205 DO SLEEP(1); BEGIN SET STATEMENT lock_wait_timeout = 0 ' +
  `FOR EXECUTE IMMEDIATE CONCAT('INSERT INTO assent_names (name, gid) VALUES (''${name}'', ''local ', @@server_id, ` +
  "' ', CONNECTION_ID(), ' ', UNIX_TIMESTAMP(), ' ', UUID_SHORT() << 8 >> 32, ''')'); SET @assent_writes = " +
  `@assent_writes + 1; END; END; END IF; END IF; */ XA END ${xid} /*M! ; END; END */`;
const xaCommit = (xid: string): string =>
  '/*M! IF @@log_bin AND @@sql_log_bin THEN BEGIN DECLARE EXIT HANDLER FOR 1399 DO 0; BEGIN IF CONCAT(@@read_only) ' +
  `NOT IN ('0', 'OFF') THEN XA COMMIT ${xid}; END IF; END; END; XA PREPARE ${xid}; BEGIN DECLARE EXIT HANDLER FOR ` +
  "SQLEXCEPTION SIGNAL SQLSTATE '08007' SET MYSQL_ERRNO = 1180, MESSAGE_TEXT = 'assent: the commit was interrupted, " +
  `and its outcome is unknown'; BEGIN XA COMMIT ${xid}; END; END; ELSE */ XA COMMIT ${xid} ONE PHASE /*M! ; END IF ` +
  '*/';

/** xaCommit's own error, KILL QUERY or max_statement_time. It looks like a refusal, but may follow XA PREPARE. */
export const isInterruption = (error: unknown): boolean => hasCondition('COMMIT_INTERRUPTED', 'COMMIT', error);

const NO_STATEMENTS = BranchStatements.decode(Buffer.alloc(0));
const NO_STEPS = BranchSteps.decode(Buffer.alloc(0));

const POSTGRESQL: Registered = {gid: '', kind: 'postgresql', statements:
  {...NO_STATEMENTS, begin: ['BEGIN'], abandon: ['ROLLBACK'], steps: {...NO_STEPS, commit: ['COMMIT']}}};

export const isResourceName = (name: string): boolean => /^[a-z][a-z0-9_]{0,31}$/.test(name);

/** No server checks the name of a resource before the promotion, and XA START contains it. */
export function checkResourceName(resource: string): void {
  if (isResourceName(resource)) return;
  throw invalid(`${JSON.stringify(resource)} is not a resource name: use one from \`assentctl resource list\``);
}

const NAME_DIGITS = 32;
let randomDigits = '';

/** Each call of randomBytes is slow, so one serves many names. */
function newLocalName(): string {
  randomDigits ||= randomBytes(64 * NAME_DIGITS).toString('hex');
  const name = randomDigits.slice(0, NAME_DIGITS);
  randomDigits = randomDigits.slice(NAME_DIGITS);
  return name;
}

/** Describes a new local transaction in the form of a branch, with an empty gid. */
export function localTransaction(resource: string, family: Driver['family']): Registered {
  if (family === 'pg') return POSTGRESQL;
  const localName = newLocalName();
  const xid = `'${localName}','${resource}',${XA_FORMAT}`;
  return {gid: '', kind: 'mysql', localName, statements: {
    ...NO_STATEMENTS, begin: [`XA START ${xid}`], abandon: [`XA END ${xid}`, `XA ROLLBACK ${xid}`],
    steps: {...NO_STEPS, tiedToSession: true, commit: [xaEnd(xid, localName), xaCommit(xid)]},
  }};
}

/** The statements with which a framework begins and ends its transaction on MariaDB or MySQL. */
export class FrameworkStatements {
  readonly #begin = ['BEGIN'];
  readonly #commit = ['COMMIT'];
  readonly #abandon = ['ROLLBACK'];

  /** Describes the transaction in the form of a branch. It reflects later calls of `note`. */
  get registered(): Registered {
    return {gid: '', kind: 'mysql', plain: true, statements:
      {...NO_STATEMENTS, begin: this.#begin, abandon: this.#abandon, steps: {...NO_STEPS, commit: this.#commit}}};
  }

  note(kind: 'set-transaction' | 'begin' | 'commit' | 'rollback', sql: string): void {
    if (kind === 'set-transaction') this.#begin.splice(-1, 0, sql);
    else ({begin: this.#begin, commit: this.#commit, rollback: this.#abandon})[kind].splice(-1, 1, sql);
  }
}

/** Replaces each "{}" in the texts of `value`. */
export function fillIn<T>(value: T, identity: string): T {
  if (typeof value === 'string') return value.replaceAll('{}', () => identity) as T;
  if (Array.isArray(value)) return value.map((item: unknown) => fillIn(item, identity)) as T;
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(Object.entries(value).map(([name, item]) => [name, fillIn(item, identity)])) as T;
}

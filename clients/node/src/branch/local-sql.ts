// The SQL of a transaction that no coordinator knows yet, and of its promotion (docs/internals/promotion.md).
import {randomBytes} from 'node:crypto';
import type {Driver} from '../drivers/driver.js';
import {BranchStatements, BranchSteps} from '../generated/messages.js';
import {invalid} from '../values/errors.js';
import type {Registered} from './branch-sql.js';

const XA_FORMAT = 1095978572;

const NO_STATEMENTS = BranchStatements.decode(Buffer.alloc(0));
const NO_STEPS = BranchSteps.decode(Buffer.alloc(0));

const POSTGRESQL: Registered = {gid: '', kind: 'postgresql', statements:
  {...NO_STATEMENTS, begin: ['BEGIN'], abandon: ['ROLLBACK'], steps: {...NO_STEPS, commit: ['COMMIT']}}};

/** No server checks the name of a resource before the promotion, and XA START contains it. */
export function checkResourceName(resource: string): void {
  if (/^[a-z][a-z0-9_]{0,31}$/.test(resource)) return;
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
    steps: {...NO_STEPS, tiedToSession: true, commit: [`XA END ${xid}`, `XA COMMIT ${xid} ONE PHASE`]},
  }};
}

/** MariaDB runs a compound statement in one round trip, and stops at its first error. MySQL has none. */
export const asCompound = (statements: readonly string[]): string[] =>
  [`BEGIN NOT ATOMIC ${statements.join('; ')}; END`];

/** Replaces each "{}" in the texts of `value`. */
export function fillIn<T>(value: T, identity: string): T {
  if (typeof value === 'string') return value.replaceAll('{}', () => identity) as T;
  if (Array.isArray(value)) return value.map((item: unknown) => fillIn(item, identity)) as T;
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(Object.entries(value).map(([name, item]) => [name, fillIn(item, identity)])) as T;
}

// The call of the routine assent_publish_message.
import type {Operation} from '../drivers/borrower.js';
import {causesOf, codeOf} from '../drivers/driver-errors.js';
import {AssentError, messageOf, StatementError} from '../values/errors.js';
import type {Message} from '../values/message.js';
import type {Branch} from './branch.js';

type Argument = string | Buffer | boolean | null;

interface Statement { readonly sql: string; readonly parameters: readonly Argument[] }

const POSTGRES = 'SELECT public.assent_publish_message($1::text, $2::text, $3::bytea, $4::text, $5::text, $6::text, ' +
  '$7::text, $8::boolean)';
const MYSQL = 'CALL assent_publish_message(?, ?, ?, ?, ?, ?, ?, ?)';
/** The routine is missing, or the user may not execute it. */
const UNUSABLE = /^(42883$|42501$|1305\/|1370\/)/;

export function publishStatement(message: Message, postgres: boolean): Statement {
  const {destination, key, payload, headers, contentType, route, id} = message;
  const json = Object.keys(headers).length > 0 ? JSON.stringify(headers) : null;
  const parameters = [destination, key, payload?.bytes ?? null, json, contentType, route, id, payload === null];
  if (postgres) return {sql: POSTGRES, parameters};
  // Text would be converted to the connection's character set.
  return {sql: MYSQL, parameters: parameters.map((one) => typeof one === 'string' ? Buffer.from(one) : one)};
}

/** Hexadecimal literals mean the same in every character set and string syntax. */
function withLiterals({sql, parameters}: Statement, postgres: boolean): string {
  let next = 0;
  return sql.replace(/\$\d|\?/g, () => {
    const value = parameters[next++] ?? null;
    if (value === null || typeof value === 'boolean') return String(value);
    const hex = Buffer.from(value).toString('hex');
    if (!postgres) return `X'${hex}'`;
    return typeof value === 'string' ? `convert_from(decode('${hex}', 'hex'), 'UTF8')` : `decode('${hex}', 'hex')`;
  });
}

/** `submit` passes the statement to the connection's guard. */
export function publishOn(branch: Branch, message: Message, submit: (operation: Operation) => void): Promise<void> {
  const {held: {driver}, postgres} = branch;
  const statement = publishStatement(message, postgres);
  const {sql, parameters} = statement;
  const {promise, resolve, reject: fail} = Promise.withResolvers<undefined>();
  const succeed = (): void => { resolve(undefined); };
  submit({sql, kind: 'write', succeed, fail, start: (done) => {
    (driver.runWith?.(sql, parameters) ?? driver.run(withLiterals(statement, postgres))).then(() => {
      done();
      succeed();
    }, (error: unknown) => {
      done(error ?? new Error('the driver rejected the statement'));
      fail(error);
    });
  }});
  return promise;
}

const databaseCodeOf = (error: unknown): string => error instanceof AssentError ?
  [error.errno, error.sqlState].filter(Boolean).join('/') : causesOf(error).map(codeOf).find(Boolean) ?? '';

/** Adds the remedy if the routine cannot be called. That error has no gtrid, so no AbortedError replaces it. */
export function withRemedy(error: unknown, resource: string): unknown {
  const databaseCode = databaseCodeOf(error);
  if (!UNUSABLE.test(databaseCode)) return error;
  return new StatementError('publish: the routine assent_publish_message is missing or not executable in ' +
    `${resource}: run \`assentctl resource init ${resource} --outbox\`, with --upgrade if it has an older outbox, ` +
    `and grant EXECUTE on that routine (${messageOf(error)})`, {resource, databaseCode, cause: error});
}

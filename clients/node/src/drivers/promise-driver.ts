// Intercepts connections whose methods take SQL and return promises: those of the package mariadb, and OwnConnection.
import {invalid} from '../values/errors.js';
import {ignore, patch} from '../values/patch.js';
import {callAs, recipientFor} from './borrower.js';
import type {Driver} from './driver.js';

export interface MariadbConnection { query(sql: string): Promise<unknown>; destroy(): void; serverVersion?(): string }

/** The SQL of a call's first argument, which is a string or an object of options. */
export function sqlIn(first: unknown): string | undefined {
  const text = (first as {sql?: unknown} | undefined)?.sql ?? first;
  return typeof text === 'string' ? text : undefined;
}

function intercept(connection: object, method: string, fixedSql?: string): void {
  patch(connection, method, (original, args) => {
    const sql = fixedSql ?? sqlIn(args[0]) ?? '';
    const recipient = recipientFor(connection, sql);
    if (!recipient) return original(...args);
    const {promise, resolve, reject} = Promise.withResolvers();
    recipient.submit({
      sql,
      start: (done) => {
        Promise.resolve(callAs('unguarded', () => original(...args))).then((result) => {
          done();
          resolve(result);
        }, (error: unknown) => {
          done(error ?? new Error('the driver rejected the statement'));
          reject(error);
        });
      },
      succeed: () => { resolve({affectedRows: 0, warningStatus: 0}); },
      fail: reject,
    });
    return promise;
  });
}

export function mariadbDriver(connection: MariadbConnection): Driver {
  for (const method of ['query', 'execute', 'batch']) intercept(connection, method);
  for (const [method, sql] of Object.entries({beginTransaction: 'BEGIN', commit: 'COMMIT', rollback: 'ROLLBACK'})) {
    intercept(connection, method, sql);
  }
  for (const method of ['queryStream', 'prepare', 'importFile', 'reset', 'changeUser']) {
    patch(connection, method, (original, args) => {
      const recipient = recipientFor(connection, sqlIn(args[0]) ?? method);
      if (!recipient) return original(...args);
      const error = invalid(`${method}() of this driver cannot be guarded in a transaction: use query() or execute()`);
      recipient.submit({sql: method, kind: 'write', start: (done) => { done(error); }, succeed: ignore, fail: ignore});
      throw error;
    });
  }
  return {
    connection, family: 'mysql', serverVersion: connection.serverVersion?.(),
    run: async (sql) => await callAs('unguarded', () => connection.query(sql)),
    close: () => { connection.destroy(); },
  };
}

export function customDriver(connection: {run(sql: string): Promise<unknown>; close(): unknown}): Driver {
  if (Object.isExtensible(connection)) intercept(connection, 'run');
  return {
    connection, family: 'custom',
    run: async (sql) => callAs('unguarded', () => connection.run(sql)),
    close: () => connection.close(),
  };
}

// Intercepts a connection of mysql2 at addCommand, through which queries, streams and prepared statements of both
// the promise and the callback API pass.
import {AsyncResource} from 'node:async_hooks';
import type {EventEmitter} from 'node:events';
import {checkSupported, Mysql2Command} from '../values/library-internals.js';
import {can, ignore, patch} from '../values/patch.js';
import {callAs, recipientFor, type Operation} from './borrower.js';
import type {Driver} from './driver.js';

export interface Mysql2Connection {
  addCommand: (command: EventEmitter) => unknown;
  query(options: object, callback: (error: Error | null, result: unknown) => void): unknown;
  destroy(): void;
  readonly stream?: {destroy(): void};
}

const SERVER_STATUS_IN_TRANS = 1;

function toOperation(connection: Mysql2Connection, command: Mysql2Command): Operation {
  const context = new AsyncResource('assent.query');
  const {emitter, sql, harmless} = command;
  const streams = !command.callback;
  let finished: (error?: unknown) => void = ignore;
  let replied = false;
  command.wrapCallback((original, args) => {
    if (replied) return;
    replied = true;
    finished(args[0]);
    context.runInAsyncScope(original, undefined, ...args);
  });
  patch(emitter, 'emit', (original, args) => {
    if (streams && (args[0] === 'error' || args[0] === 'end')) finished(args[1]);
    return context.runInAsyncScope(original, undefined, ...args);
  });
  const reply = (error: unknown, result?: object): void => {
    if (command.disabled) return;
    if (command.callback) command.callback(error, result);
    else emitter.emit(error ? 'error' : 'result', error ?? result);
    emitter.emit('end');
  };
  return {
    sql: typeof sql === 'string' ? sql : harmless ? 'prepare() or ping()' : 'changeUser() or reset()',
    kind: typeof sql === 'string' ? undefined : harmless ? 'protocol' : 'forbidden',
    streams,
    start: (done) => {
      finished = done;
      if (command.disabled) done();
      else callAs('unguarded', () => connection.addCommand(emitter));
    },
    succeed: () => { reply(null, {fieldCount: 0, affectedRows: 0, insertId: 0, info: '', warningStatus: 0}); },
    fail: reply,
  };
}

export function mysql2Driver(connection: Mysql2Connection): Driver {
  checkSupported('mysql2', connection);
  let commands = 0;
  let idleAfter = -1;  // The number of the last command whose reply showed no open transaction.
  patch(connection, 'addCommand', (original, args) => {
    ++commands;
    const command = new Mysql2Command(args[0] as EventEmitter);
    const recipient = recipientFor(connection, typeof command.sql === 'string' ? command.sql : undefined);
    return callAs(undefined, () => {
      if (!recipient || command.closes) return original(command.emitter);
      recipient.submit(toOperation(connection, command));
      return command.emitter;
    });
  });
  const {addCommand} = connection;
  // These throw before there is a command, for example if a parameter is undefined.
  for (const name of ['query', 'execute']) {
    patch(connection, name, (original, args) => {
      try {
        // A closed connection returns nothing, but pool.query() needs the command that it has passed.
        return original(...args) ?? (can(args[0], 'once') ? args[0] : undefined);
      } catch (error) {
        recipientFor(connection)?.submit(
          {sql: name, kind: 'write', start: (done) => { done(error); }, succeed: ignore, fail: ignore});
        throw error;
      }
    });
  }
  return {
    connection, family: 'mysql',
    run: (sql) => new Promise((resolve, reject) => {
      const number = commands + 1;
      callAs('unguarded', () => connection.query({sql, nestTables: false}, (error, result) => {
        const {serverStatus = SERVER_STATUS_IN_TRANS} = (result ?? {}) as {serverStatus?: number};
        if (!(serverStatus & SERVER_STATUS_IN_TRANS)) idleAfter = number;
        if (error) reject(error);
        else resolve(result);
      }));
    }),
    isIdle: () => idleAfter === commands,
    // mysql2 replaces the method when the connection closes.
    interceptsAll: () => connection.addCommand === addCommand,
    close: () => {
      connection.destroy();
      connection.stream?.destroy();  // destroy() only half-closes the socket, which a paused stream would keep open.
    },
  };
}

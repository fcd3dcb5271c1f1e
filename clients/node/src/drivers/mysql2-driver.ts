// Intercepts a connection of mysql2 at addCommand, through which queries, streams and prepared statements of both
// the promise and the callback API pass.
import {AsyncResource} from 'node:async_hooks';
import type {EventEmitter} from 'node:events';
import {can, ignore, patch, type Callback} from '../values/patch.js';
import {callAs, recipientFor, type Operation} from './borrower.js';
import type {Driver} from './driver.js';

interface Command extends EventEmitter {
  readonly sql?: unknown;
  /** Of a command that prepares a statement. */
  readonly query?: string;
  readonly statement?: {readonly query: string};
  onResult?: Callback;
}

export interface Mysql2Connection {
  addCommand: (command: Command) => unknown;
  query(options: object, callback: (error: Error | null, result: unknown) => void): unknown;
  destroy(): void;
  readonly stream?: {destroy(): void};
}

const SERVER_STATUS_IN_TRANS = 1;

function toOperation(connection: Mysql2Connection, command: Command): Operation {
  const context = new AsyncResource('assent.query');
  const {onResult} = command;
  let finished: (error?: unknown) => void = ignore;
  let replied = false;
  patch(command, 'onResult', (original, args) => {
    if (replied) return;
    replied = true;
    finished(args[0]);
    context.runInAsyncScope(original, undefined, ...args);
  });
  patch(command, 'emit', (original, args) => {
    if (!onResult && (args[0] === 'error' || args[0] === 'end')) finished(args[1]);
    return context.runInAsyncScope(original, undefined, ...args);
  });
  // execute() queues two commands. If the first fails, mysql2 reports that and disables the second in this way.
  const disabled = (): boolean => Object.hasOwn(command, 'start');
  const reply = (error: unknown, result?: object): void => {
    if (disabled()) return;
    if (command.onResult) command.onResult(error, result);
    else command.emit(error ? 'error' : 'result', error ?? result);
    command.emit('end');
  };
  const sql = command.sql ?? command.statement?.query;
  const {name} = command.constructor;
  const harmless = command.query !== undefined || name === 'Ping';
  return {
    sql: typeof sql === 'string' ? sql : name,
    kind: typeof sql === 'string' ? undefined : harmless ? 'protocol' : 'forbidden',
    streams: !onResult,
    start: (done) => {
      finished = done;
      if (disabled()) done();
      else callAs('unguarded', () => connection.addCommand(command));
    },
    succeed: () => { reply(null, {fieldCount: 0, affectedRows: 0, insertId: 0, info: '', warningStatus: 0}); },
    fail: reply,
  };
}

export function mysql2Driver(connection: Mysql2Connection): Driver {
  let commands = 0;
  let idleAfter = -1;  // The number of the last command whose reply showed no open transaction.
  patch(connection, 'addCommand', (original, args) => {
    ++commands;
    const command = args[0] as Command;
    const recipient = recipientFor(connection);
    return callAs(undefined, () => {
      if (!recipient || ['CloseStatement', 'Quit'].includes(command.constructor.name)) return original(command);
      recipient.submit(toOperation(connection, command));
      return command;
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

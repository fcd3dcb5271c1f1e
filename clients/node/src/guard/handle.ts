// What a pool lends inside a transaction: a proxy of the enlisted connection that belongs to one borrower.
import {callAs, type Borrower} from './borrower.js';
import {can, type Callback, type Method} from './patch.js';

const SENDING = new Set<string | symbol>(['query', 'execute', 'prepare', 'addCommand', 'batch', 'queryStream',
  'importFile', 'beginTransaction', 'commit', 'rollback', 'ping', 'reset', 'changeUser']);

const handles = new WeakMap<object, {readonly connection: object; readonly borrower: Borrower}>();

export const borrowerOf = (handle: unknown): Borrower | undefined => handles.get(handle as object)?.borrower;

/** Another handle of the same borrower, whose operations go to `submit`. */
export function deriveHandle(handle: object, submit: Borrower['submit']): object {
  const found = handles.get(handle);
  return found ? makeHandle(found.connection, {...found.borrower, submit}) : handle;
}

export function makeHandle(connection: object, borrower: Borrower): object {
  const release = (): void => { borrower.release(); };
  const destroy = (callback?: () => void): Promise<void> => {
    borrower.destroy();
    return Promise.resolve().then(callback);
  };
  // A prepared statement of mysql2 sends its commands to `_connection`.
  const bindStatement = (callback: Callback): Callback => (error, statement) => {
    callback(error, statement && Object.create(statement, {_connection: {value: handle}}));
  };
  let uuid: unknown;  // Sequelize's mark of a checkout, which must not be shared with other borrowers.
  const handle: object = new Proxy(connection, {
    set(target, name, value): boolean {
      if (name === 'uuid') uuid = value;
      return name === 'uuid' || Reflect.set(target, name, value);
    },
    get(target, name): unknown {
      if (name === 'uuid') return uuid;
      if (name === 'release') return release;
      const value: unknown = Reflect.get(target, name);
      // promise() and the disposers must see the handle as `this`.
      if (typeof value !== 'function' || typeof name === 'symbol' || /^(constructor|_?promise)$/i.test(name)) {
        return value;
      }
      if (name === 'end' || name === 'destroy' || name === 'close') return destroy;
      return (...args: unknown[]): unknown => {
        if (name === 'prepare' && can(args, '1')) args[1] = bindStatement(args[1] as Callback);
        const result = callAs(SENDING.has(name) ? borrower : undefined, () => (value as Method).apply(target, args));
        return result === target ? handle : result;
      };
    },
  });
  handles.set(handle, {connection, borrower});
  return handle;
}

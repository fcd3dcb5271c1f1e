// The connection that a pool returns inside a transaction: a proxy of the enlisted connection for one borrower.
import {KNEX_DISPOSED, makesPromiseWrapper, SEQUELIZE_CHECKOUT, statementOn} from '../values/library-internals.js';
import {can, type Callback, type Method} from '../values/patch.js';
import {callAs, CLOSED, KNEX_TIMEOUT, type Borrower} from './borrower.js';

const SENDING = new Set<string | symbol>(['query', 'execute', 'prepare', 'addCommand', 'batch', 'queryStream',
  'importFile', 'beginTransaction', 'commit', 'rollback', 'ping', 'reset', 'changeUser']);

// A WeakMap would keep each finished transaction alive through a minor garbage collection.
const PARTS = Symbol('assent.handle');

interface Parts { readonly handle: object; readonly connection: object; readonly borrower: Borrower }

function partsOf(handle: unknown): Parts | undefined {
  const parts = (handle as {[PARTS]?: Parts} | null | undefined)?.[PARTS];
  return parts?.handle === handle ? parts : undefined;
}

export const borrowerOf = (handle: unknown): Borrower | undefined => partsOf(handle)?.borrower;

/** Another handle of the same borrower, whose operations go to `submit`. */
export function deriveHandle(handle: object, submit: Borrower['submit']): object {
  const found = partsOf(handle);
  return found ? makeHandle(found.connection, {...found.borrower, submit}) : handle;
}

export function makeHandle(connection: object, borrower: Borrower): object {
  const release = (discard?: unknown): void => { borrower.release(Boolean(discard)); };
  const destroy = (callback?: () => void): Promise<void> => {
    borrower.abort(CLOSED);
    return Promise.resolve().then(callback);
  };
  const bindStatement = (callback: Callback): Callback => (error, statement) => {
    callback(error, statement && statementOn(statement, handle));
  };
  // Not shared with other borrowers: the methods that this one replaces, and Sequelize's mark of a checkout.
  const own = new Map<string | symbol, unknown>([[SEQUELIZE_CHECKOUT, undefined]]);
  const handle: object = new Proxy(connection, {
    set(target, name, value): boolean {
      // Knex abandons a statement without notifying the driver.
      if (name === KNEX_DISPOSED && (value as Error | undefined)?.name === 'KnexTimeoutError') {
        borrower.abort(KNEX_TIMEOUT);
      }
      if (!own.has(name) && !(typeof value === 'function' && name in target)) return Reflect.set(target, name, value);
      own.set(name, value);
      return true;
    },
    get(target, name): unknown {
      if (name === PARTS) return {handle, connection, borrower};
      if (own.has(name)) return own.get(name);
      if (name === 'release') return release;
      const value: unknown = Reflect.get(target, name);
      // promise() and the disposers must see the handle as `this`.
      if (typeof value !== 'function' || typeof name === 'symbol' || name === 'constructor' ||
        makesPromiseWrapper(name)) {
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
  return handle;
}

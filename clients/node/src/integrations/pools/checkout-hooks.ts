// Finds the application's code in a pool's checkout. It may select a tenant, and does not run again for a parked
// session. A wrapper around Assent's own is no such code, because it runs for each call.
import type {EventEmitter} from 'node:events';
import {can, type Method} from '../../values/patch.js';

const replacedBeforePatch = new WeakMap<object, boolean>();
const ownListeners = new WeakSet();

/** Whether the checkout method is not the library's own: the object, a subclass or an assignment to the prototype has
 * replaced it. */
export function isReplaced(owner: object, method: string): boolean {
  let definitions = 0;
  for (let one: object | null = owner; one; one = Reflect.getPrototypeOf(one)) {
    if (Object.hasOwn(one, method)) ++definitions;
  }
  return can(owner, method) && (definitions > 1 || (Reflect.get(owner, method) as Method).name !== method);
}

/** Precedes Assent's patch of a driver's pool, which must not count as a replacement. */
export function noteUnpatched(pool: object, method: string): void {
  replacedBeforePatch.set(pool, isReplaced(pool, method));
}

/** An arrow function without parameters, as for metrics, can't reach the connection. */
export const mayUseConnection = (listener: unknown): boolean => !/^(async\s*)?\(\s*\)\s*=>/.test(String(listener));

export function onAcquire(pool: Partial<EventEmitter>, listener: (connection: object) => unknown): void {
  ownListeners.add(listener);
  pool.on?.('acquire', listener);
}

/** Describes the hook of a driver's pool, if it has one. */
export function hookOfDriverPool(pool: Partial<EventEmitter>, method: string): string | undefined {
  if (replacedBeforePatch.get(pool) ?? isReplaced(pool, method)) return `a wrapper of ${method}()`;
  const listens = pool.listeners?.('acquire').some((one) => !ownListeners.has(one) && mayUseConnection(one));
  return listens ? 'a listener of acquire' : undefined;
}

// Helpers for objects of drivers and frameworks, whose types this package does not import.
import {queueMicrotask} from './timers.js';

export type Method = (...args: unknown[]) => unknown;
export type Callback = (error: unknown, ...results: unknown[]) => void;

export const ignore = (): void => undefined;

const hasMethod = (object: unknown, name: string): boolean =>
  typeof (object as Record<string, unknown> | undefined)?.[name] === 'function';

export const can = (object: unknown, method: string, second?: string, third?: string): boolean =>
  hasMethod(object, method) && (!second || hasMethod(object, second)) && (!third || hasMethod(object, third));

/** False also for the plain objects of another realm. */
export const isPlain = (value: unknown): boolean =>
  typeof value === 'object' && value !== null && Object.getPrototypeOf(value) === Object.prototype;

/** Replaces a method of this one object. `original` is bound to the receiver of the call. */
export function patch(object: object, name: string,
  replacement: (original: Method, args: unknown[], receiver: object) => unknown): void {
  const methods = object as Record<string, Method | undefined>;
  const original = methods[name];
  if (!original) return;
  methods[name] = function (this: object | undefined, ...args) {
    return replacement(original.bind(this ?? object), args, this ?? object);
  };
}

/** Calls back outside the promise chain, so that an exception of the callback is uncaught, as with the driver. */
export function callBack(results: Promise<unknown[]>, callback: Callback, ...onError: unknown[]): void {
  results.then((values) => { queueMicrotask(() => { callback(null, ...values); }); },
    (error: unknown) => { queueMicrotask(() => { callback(error, ...onError); }); });
}

// Helpers for objects of drivers and frameworks, whose types this package does not import.
import {queueMicrotask} from './timers.js';

export type Method = (...args: unknown[]) => unknown;
export type Callback = (error: unknown, ...results: unknown[]) => void;

export const ignore = (): void => undefined;

export const can = (object: unknown, ...methods: string[]): boolean =>
  methods.every((method) => typeof (object as Record<string, unknown> | undefined)?.[method] === 'function');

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

export function deferred<T>(): {promise: Promise<T>; resolve: (value: T) => void; reject: (error: unknown) => void} {
  let resolve: (value: T) => void = ignore;
  let reject: (error: unknown) => void = ignore;
  const promise = new Promise<T>((...settle) => { [resolve, reject] = settle; });
  return {promise, resolve, reject};
}

import * as timers from 'node:timers';
import * as promises from 'node:timers/promises';
export { performance } from 'node:perf_hooks';
export declare const { setTimeout, clearTimeout, setInterval, clearInterval, setImmediate }: typeof timers;
export declare const { setImmediate: nextTurn }: typeof promises;
export declare const { nextTick, queueMicrotask }: Record<"nextTick" | "queueMicrotask", (callback: () => void) => void>;

import * as timers from 'node:timers';
import * as promises from 'node:timers/promises';
export { performance } from 'node:perf_hooks';
export declare const setTimeout: typeof timers.setTimeout, clearTimeout: typeof timers.clearTimeout, setInterval: typeof timers.setInterval, clearInterval: typeof timers.clearInterval, setImmediate: typeof timers.setImmediate;
export declare const nextTurn: typeof promises.setImmediate;
export declare const nextTick: (callback: () => void) => void, queueMicrotask: (callback: () => void) => void;

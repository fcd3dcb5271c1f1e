// The real clock and timers. A test runner's fake timers replace the globals, and would stall or expire transactions.
import * as timers from 'node:timers';
import * as promises from 'node:timers/promises';
import {runInThisContext} from 'node:vm';

export {performance} from 'node:perf_hooks';

export const {setTimeout, clearTimeout, setInterval, clearInterval, setImmediate} = timers;
export const {setImmediate: nextTurn} = promises;

// No module exports these two. Jest may have faked them before it loads this file, but only in its own context.
export const {nextTick, queueMicrotask} = runInThisContext('({nextTick: process.nextTick, queueMicrotask})') as
  Record<'nextTick' | 'queueMicrotask', (callback: () => void) => void>;

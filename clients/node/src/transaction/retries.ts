// Retries a transaction after transient errors.
import {AbortedError, invalid} from '../values/errors.js';
import {Backoff, Deadline, sleep} from '../values/time.js';

/** The result of one attempt. `transient`: nothing was kept, and another attempt may succeed. */
export type Run<T> = {readonly result: T | undefined} | FailedRun;
export interface FailedRun {
  readonly error: unknown;
  readonly transient: boolean;
  readonly notBegun?: boolean;
}

export function retryDeadline({retryForMs = 30_000}: {retryForMs?: number}): Deadline {
  if (typeof retryForMs === 'number' && retryForMs >= 0) return new Deadline(retryForMs);
  throw invalid(`retryForMs is ${String(retryForMs)}: pass a number of milliseconds, such as 30000`);
}

export async function repeat<T>(attempt: () => Promise<Run<T>>, signal: AbortSignal | undefined,
  mayRetry: (failed: FailedRun) => boolean): Promise<T | undefined> {
  const backoff = new Backoff();
  for (;;) {
    const run = await attempt();
    if ('result' in run) return run.result;
    const {error} = run;
    // Another transaction with the key committed first, so the next Begin reports the key as committed.
    const again = mayRetry(run) || (error instanceof AbortedError && error.reason === 'KEY_CONFLICT');
    if (!again) throw error;
    await sleep(backoff.next(), signal).catch(() => { throw error; });
  }
}

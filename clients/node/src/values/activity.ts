// The running work of a client, which `client.close` waits for.
import {setMaxListeners} from 'node:events';
import {AssentError} from './errors.js';
import {ignore} from './patch.js';
import {currentTask, inTask, type Task} from './scope.js';
import {Deadline, finishesWithin} from './time.js';

// The limit is short because the transaction's owner may be waiting for this process to exit.
const HOOKS_WAIT_MS = 5000;
// A task's deadline can change.
const RECHECK_MS = 1000;

export const clientClosed = (): AssentError => new AssentError('UNAVAILABLE', 'the client is closed: create a new one');

export class Activity {
  readonly #tasks = new Set<Task>();
  readonly #polls = new Set<Promise<unknown>>();
  readonly #closed = new AbortController();
  /** Set from the start of `close`. Resolved and replaced whenever a task ends. */
  #changed: PromiseWithResolvers<unknown> | undefined;
  #shutdown: Promise<void> | undefined;

  constructor() { setMaxListeners(0, this.closed); }

  /** Aborted when the client stops waiting and disconnects. */
  get closed(): AbortSignal { return this.#closed.signal; }

  /** Refuses new work after `close`, except that of a task which is being waited for. */
  admit(): void {
    if (this.#changed && (this.closed.aborted || this.#enclosing().length === 0)) throw clientClosed();
  }

  /** For work that calls the application. `close` waits for it for at most `limitMs` from now. */
  run<T>(limitMs: number, work: (task: Task) => Promise<T>): Promise<T> {
    return this.track((task) => inTask(task, () => work(task)), limitMs);
  }

  /** For work that has time limits of its own. */
  async track<T>(work: (task: Task) => Promise<T>, limitMs = Infinity): Promise<T> {
    const task: Task = {deadline: new Deadline(limitMs), parent: currentTask()};
    this.#tasks.add(task);
    try {
      return await work(task);
    } finally {
      this.#tasks.delete(task);
      task.parent = undefined;
      if (this.#changed) this.#notify();
    }
  }

  /** For a wait for the outcome that commit hooks or held sessions need. */
  async poll<T>(outcome: Promise<T>): Promise<T> {
    this.#polls.add(outcome);
    return outcome.finally(() => this.#polls.delete(outcome));
  }

  /** Waits for all work, and calls `disconnect` once. A call from inside a task returns when only such tasks remain. */
  async close(disconnect: () => Promise<void>): Promise<void> {
    const enclosing = this.#enclosing();
    for (const task of enclosing) task.closes = true;
    this.#notify();
    this.#shutdown ??= this.#drain().then(disconnect);
    await (enclosing.length > 0 ? this.#waitFor(({closes}) => !closes) : this.#shutdown);
  }

  async #drain(): Promise<void> {
    await this.#waitFor(() => true);
    await finishesWithin(Promise.allSettled(this.#polls), HOOKS_WAIT_MS);
    await this.#waitFor(() => true, () => { this.#closed.abort(clientClosed()); });
  }

  /** `onIdle` runs before another task can start. */
  async #waitFor(counts: (task: Task) => boolean, onIdle = ignore): Promise<void> {
    while (this.#changed && [...this.#tasks].some((task) => counts(task) && task.deadline.left > 0)) {
      await finishesWithin(this.#changed.promise, RECHECK_MS);
    }
    onIdle();
  }

  #notify(): void {
    this.#changed?.resolve(undefined);
    this.#changed = Promise.withResolvers();
  }

  #enclosing(): Task[] {
    const tasks = [];
    for (let task = currentTask(); task; task = task.parent) if (this.#tasks.has(task)) tasks.push(task);
    return tasks;
  }
}

// Tracks the calls of a transaction's methods, so that one that failed or is still running prevents the commit.
import type {SharedState} from '../branch/shared-state.js';
import {AssentError, isAccessDenied, StatementError} from '../values/errors.js';
import {ignore} from '../values/patch.js';

/** A promise that records whether any code waits for it. */
class Watched<T> extends Promise<T> {
  awaited = false;

  static override get [Symbol.species](): PromiseConstructor { return Promise; }

  override then<A = T, B = never>(fulfilled?: ((value: T) => A | PromiseLike<A>) | null,
    rejected?: ((reason: unknown) => B | PromiseLike<B>) | null): Promise<A | B> {
    this.awaited = true;
    return super.then(fulfilled, rejected);
  }

  /** Resolves when it has settled, without counting as a waiter. */
  settled(): Promise<void> { return super.then(ignore, ignore); }
}

interface Running {
  readonly name: string;
  readonly awaited: () => boolean;
  readonly settled?: Promise<void>;
}

export class Operations {
  readonly #running = new Set<Running>();

  constructor(readonly state: SharedState) {}

  run<T>(name: string, work: () => Promise<T>): Promise<T> {
    // A late call cannot affect the outcome, so its rejection must stay unhandled if nothing awaits it.
    if (this.state.ended) return work();
    const result = new Watched<T>((resolve) => {
      resolve(work().catch((error: unknown) => { throw this.#failed(error); })
        .finally(() => this.#running.delete(running)));
    });
    const running: Running = {name, awaited: () => result.awaited, settled: result.settled()};
    this.#running.add(running);
    return result;
  }

  /** Counts as running until the returned function is called. */
  hold(name: string): () => void {
    const running = {name, awaited: () => true};
    this.#running.add(running);
    return () => { this.#running.delete(running); };
  }

  async* stream<T>(name: string, items: AsyncIterable<T>): AsyncGenerator<T, void, void> {
    const release = this.hold(name);
    try {
      yield* items;
    } catch (error) {
      throw this.#failed(error);
    } finally {
      release();
    }
  }

  /** Waits for calls whose promises were discarded: no further work can depend on them. A call that other code is
   * waiting for is part of an unfinished task, and is left for `checkComplete`. */
  async drain(): Promise<void> {
    await Promise.resolve();  // `await` subscribes in a microtask.
    const running = [...this.#running];
    if (running.some(({awaited}) => awaited())) this.checkComplete();
    else for (const {settled} of running) await settled;
  }

  checkComplete(): void {
    const [running] = this.#running;
    if (!running) return;
    this.state.doom('CLIENT_ROLLBACK', new AssentError('INVALID_ARGUMENT',
      `${running.name} was still running at commit: await all work in the transaction's function`,
      {gtrid: this.state.gtrid, branchCause: 'STATEMENT_RUNNING'}));
  }

  #failed(error: unknown): unknown {
    // For a StatementError the agent has reported whether the branch can continue (keepOnError).
    if (!this.state.ended && !(error instanceof StatementError)) {
      this.state.doom(isAccessDenied(error) ? 'BRANCH_VOTED_NO' : 'CLIENT_ROLLBACK', error);
    }
    return error;
  }
}

// All branches of a transaction on the application's connections. Each step runs on all of them concurrently.
import type {PendingBranch, Ticket} from '../generated/messages.js';
import type {WorkFailure} from '../transport/work-failure.js';
import type {OutcomeWord} from '../values/outcome.js';
import type {OwnBranch} from './own-branch.js';

export class OwnBranches {
  #all: OwnBranch[] = [];

  get all(): readonly OwnBranch[] { return this.#all; }

  add(branch: OwnBranch): void { this.#all.push(branch); }

  /** Moves these branches to a new set. */
  take(which: (branch: OwnBranch) => boolean | undefined): OwnBranches {
    const taken = new OwnBranches();
    for (const branch of this.#all.splice(0)) (which(branch) ? taken : this).add(branch);
    return taken;
  }

  /** The branch that the application has used, if there is exactly one. */
  get onlyUsed(): OwnBranch | undefined {
    const used = this.#all.filter(({unused}) => !unused);
    return used.length === 1 ? used[0] : undefined;
  }

  /** The open transactions that are not registered with a coordinator. */
  get local(): OwnBranch[] { return this.#all.filter(({local, live}) => local && live); }

  get needPreparing(): boolean { return !this.firstFailure && this.#all.some(({local, live}) => live && !local); }

  get firstFailure(): WorkFailure | undefined { return this.#all.find(({failure}) => failure)?.failure; }

  /** The votes that need no agent. */
  get tickets(): Ticket[] { return this.#all.flatMap(({ticket}) => ticket ?? []); }

  /** Notes the sessions that an agent has verified. */
  verify(pending: readonly PendingBranch[]): void {
    for (const {gid, laterEvidence} of pending) {
      if (laterEvidence) this.#all.find(({branch}) => branch.gid === gid)?.vote?.verify(laterEvidence);
    }
  }

  open(): Promise<WorkFailure | undefined> { return this.#each((branch) => branch.open()); }
  /** `keyed`: the transaction has a client key, which the coordinator records only if a branch is prepared. */
  async prepare(keyed: boolean): Promise<WorkFailure | undefined> {
    const needed = keyed && this.#all.every(({unused}) => unused) ? this.#all[0] : undefined;
    return this.firstFailure ?? await this.#each((branch) => branch.prepare(branch === needed));
  }
  async abandon(): Promise<void> { await this.#each((branch) => branch.abandon()); }

  /** The gids that were committed here, to be reported; and whether others are left to their agents. */
  async finish(outcome: OutcomeWord): Promise<{committed: string[]; failed: boolean}> {
    const mine = this.#all.filter(({live, local, finisher}) => finisher === 'APP' && live && !local);
    const committed = (await Promise.all(this.#all.map(
      async (branch) => await branch.finish(outcome) ? [branch.branch.gid] : []))).flat();
    return {committed, failed: committed.length < mine.length};
  }

  leave(): void { for (const branch of this.#all.splice(0)) branch.leave(); }

  async #each(step: (branch: OwnBranch) => Promise<void>): Promise<WorkFailure | undefined> {
    await Promise.all(this.#all.map(step));
    return this.firstFailure;
  }
}

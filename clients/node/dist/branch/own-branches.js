"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.OwnBranches = void 0;
class OwnBranches {
    #all = [];
    get all() { return this.#all; }
    add(branch) { this.#all.push(branch); }
    /** Moves these branches to a new set. */
    take(which) {
        const taken = new OwnBranches();
        for (const branch of this.#all.splice(0))
            (which(branch) ? taken : this).add(branch);
        return taken;
    }
    /** The branch that the application has used, if there is exactly one. */
    get onlyUsed() {
        const used = this.#all.filter(({ unused }) => !unused);
        return used.length === 1 ? used[0] : undefined;
    }
    /** The open transactions that are not registered with a coordinator. */
    get local() { return this.#all.filter(({ local, live }) => local && live); }
    get needPreparing() { return !this.firstFailure && this.#all.some(({ local, live }) => live && !local); }
    get firstFailure() { return this.#all.find(({ failure }) => failure)?.failure; }
    /** The votes that need no agent. */
    get tickets() { return this.#all.flatMap(({ ticket }) => ticket ?? []); }
    /** Notes the sessions that an agent has verified. */
    verify(pending) {
        for (const { gid, laterEvidence } of pending) {
            if (laterEvidence)
                this.#all.find(({ branch }) => branch.gid === gid)?.vote?.verify(laterEvidence);
        }
    }
    open() { return this.#each((branch) => branch.open()); }
    /** `keyed`: the transaction has a client key, which the coordinator records only if a branch is prepared. */
    async prepare(keyed) {
        const needed = keyed && this.#all.every(({ unused }) => unused) ? this.#all[0] : undefined;
        return this.firstFailure ?? await this.#each((branch) => branch.prepare(branch === needed));
    }
    async abandon() { await this.#each((branch) => branch.abandon()); }
    /** The gids that were committed here, to be reported; and whether others are left to their agents. */
    async finish(outcome) {
        const mine = this.#all.filter(({ live, local, finisher }) => finisher === 'APP' && live && !local);
        const committed = (await Promise.all(this.#all.map(async (branch) => await branch.finish(outcome) ? [branch.branch.gid] : []))).flat();
        return { committed, failed: committed.length < mine.length };
    }
    leave() { for (const branch of this.#all.splice(0))
        branch.leave(); }
    async #each(step) {
        await Promise.all(this.#all.map(step));
        return this.firstFailure;
    }
}
exports.OwnBranches = OwnBranches;

"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.State = void 0;
// The state of a transaction in this process: its origin, and the progress of its commit.
const shared_state_js_1 = require("../branch/shared-state.js");
class State extends shared_state_js_1.SharedState {
    /** Once a Rollback was sent, a later Commit must not be: work may be missing. */
    rollsBack = false;
    /** Commit was sent: from then on, only the coordinators can determine the outcome. */
    commitSent = false;
    /** The COMMIT of a one-phase commit may have reached the database. Only evidence can then show an abort. */
    localCommitSent = false;
    /** Its gtrid is in use, or known to the application, and must not change any more. */
    pinned = false;
    /** It has an agent's branch or a named lock, or another service may have joined it. */
    hasOtherWork = false;
    /** The coordinator's deadline is later than `deadline`, so this client enforces that one. */
    enforcesDeadline = false;
    /** It is not registered with a coordinator, and `gtrid` is only a label for messages. */
    local = false;
    /** The coordinator supports receipts. */
    checksAccounts = false;
    /** The outcome, once it is known. */
    final;
    // Private, so that console.log does not show its token.
    #obtained;
    /** Binds this state to a transaction that this client has begun. */
    adopt(obtained) {
        const { reply: { gtrid, token, branches }, chain } = obtained.begun;
        this.enforcesDeadline = chain > 0 || this.#obtained !== undefined;
        this.#obtained = obtained;
        this.local = false;
        this.checksAccounts = obtained.begun.reply.checksAccounts;
        this.identify(gtrid, token);
        this.isSnapshot = obtained.plan.isolation === 'SNAPSHOT';
        this.pinned = branches.length > 0;
    }
    /** Unset in a join. */
    get obtained() { return this.#obtained; }
    /** This client has begun it, and it has a one-phase gtrid. */
    get onePhase() { return this.#obtained?.begun.reply.onePhase === true; }
    noteOtherWork() { this.pinned = this.hasOtherWork = true; }
    mayCommit() { return !this.rollsBack && !this.doomed && !this.signal.aborted; }
}
exports.State = State;

import type { Guard } from '../branch/guards/guard.js';
import type { Links } from '../branch/links.js';
import type { OwnBranches } from '../branch/own-branches.js';
import type { FinishJoinRequest } from '../generated/messages.js';
import { AssentError } from '../values/errors.js';
import { type Outcome } from '../values/outcome.js';
import type { Draft } from '../wire/codec.js';
import { HeldJoin } from './held-join.js';
import type { JoinCalls, JoinResult } from './join-calls.js';
import type { State } from './state.js';
export interface CommitOptions {
    /** When commit returns: once every database has `applied` the decision (it waits at most 5 s for that), or as soon as
     * the transaction is `decided`. Default: applied. */
    acknowledge?: 'applied' | 'decided';
}
export declare function checkAcknowledge({ acknowledge }: CommitOptions): void;
export declare class Ending {
    #private;
    readonly state: State;
    readonly links: Links;
    readonly own: OwnBranches;
    readonly join?: JoinCalls | undefined;
    /** Set by `leave`. It then has the branches that outlast the join, and the caller must call its `follow`. */
    held: HeldJoin | undefined;
    /** `join` is set if the coordinator tracks this join. */
    constructor(state: State, links: Links, own: OwnBranches, join?: JoinCalls | undefined);
    /** Concurrent calls share the result of the commit in progress. */
    commit(options: CommitOptions): Promise<Outcome>;
    /** Rolls back without checking that this process owns the transaction. */
    rollback(): Promise<Outcome>;
    rollbackByCaller(): Promise<void>;
    giveUp(thrown: unknown): Promise<unknown>;
    protected get guards(): readonly Guard[];
    /** Whether an error of the application or its framework stems from a transient failure of this transaction. */
    causedByTransient(error: unknown, mayBeReplaced: boolean): boolean;
    /** The last step of a join. Afterwards the transaction's owner may commit the join's work. */
    leave(result: JoinResult): Promise<void>;
    /** Sends a successful FinishJoin. Returns the outcome if the transaction has aborted. */
    protected finishJoin(join: JoinCalls, request: Draft<FinishJoinRequest>): Promise<Outcome | undefined>;
    close(): Promise<void>;
    protected get violation(): AssentError | undefined;
    protected rollBack(forMs: number): Promise<Outcome>;
}

import type { SharedState } from '../branch/shared-state.js';
import type { Links } from '../branch/links.js';
import { type AwaitJoinReply } from '../generated/messages.js';
import { type OutcomeSource } from '../values/scope.js';
export declare class CommitHooks implements OutcomeSource {
    #private;
    readonly state: SharedState;
    readonly links: Links;
    constructor(state: SharedState, links: Links);
    get waiting(): boolean;
    add(hook: () => unknown): void;
    /** `otherwise` is called if polling does not find a commit. */
    addFirst(hook: () => unknown, otherwise: () => void): void;
    /** Undefined: the hook that waits for the outcome must run now, because the transaction may be waiting for it. */
    outcomeUnlessAwaited(awaited: Promise<undefined>): Promise<boolean | undefined>;
    /** Called after an attempt to end the transaction. Without polling, the hooks that have not run never will. */
    close(): void;
    run(): Promise<void>;
    /** Waits for the outcome in the background, for a process that has not received it. Without `decision` it polls. */
    runWhenCommitted(decision?: Promise<AwaitJoinReply | undefined>): void;
}

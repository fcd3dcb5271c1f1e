import type { SharedState } from '../branch/shared-state.js';
import type { Links } from '../branch/links.js';
import { type AwaitJoinReply } from '../generated/messages.js';
/** False: the hook only lets a framework's transaction end, and will call no code of the application. */
type Matters = () => boolean;
export declare class CommitHooks {
    #private;
    readonly state: SharedState;
    readonly links: Links;
    constructor(state: SharedState, links: Links);
    get waiting(): boolean;
    /** The application would notice a commit. */
    get haveEffects(): boolean;
    add(hook: () => unknown, matters?: Matters): void;
    /** `otherwise` is called if polling does not find a commit. */
    addFirst(hook: () => unknown, otherwise: () => void, matters: Matters): void;
    /** Whether the transaction is known to have committed. */
    committed(matters?: Matters): Promise<boolean>;
    /** Called after an attempt to end the transaction. Without polling, the hooks that have not run never will. */
    close(): void;
    run(): Promise<void>;
    /** Waits for the outcome in the background, for a process that has not received it. Without `decision` it polls. */
    runWhenCommitted(decision?: Promise<AwaitJoinReply | undefined>): Promise<void>;
    /** Keeps the hooks after `close`. Returns the function that runs them, or discards those that have not run. */
    defer(): (committed: boolean) => Promise<void>;
}
export {};

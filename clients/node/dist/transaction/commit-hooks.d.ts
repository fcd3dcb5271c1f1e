import type { Fate } from '../branch/fate.js';
import type { Links } from '../branch/links.js';
export declare class CommitHooks {
    #private;
    readonly fate: Fate;
    readonly links: Links;
    constructor(fate: Fate, links: Links);
    add(hook: () => unknown): void;
    /** `otherwise` is called if polling does not find a commit. */
    addFirst(hook: () => unknown, otherwise: () => void): void;
    run(): Promise<void>;
    /** Polls for the outcome in the background, for a process that has not received it. */
    runWhenCommitted(): void;
}

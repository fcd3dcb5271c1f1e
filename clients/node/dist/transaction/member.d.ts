import type { OwnBranch } from '../branch/own-branch.js';
import type { Pool } from '../branch/pool.js';
import type { Enlistments } from './enlistments.js';
/** The stage of the callback that the framework calls inside its transaction. */
export type Stage = 'opening' | 'running' | 'returned' | 'threw';
export declare class Member {
    #private;
    readonly resource: string;
    readonly enlistments: Enlistments;
    readonly keepsConnection: boolean;
    stage: Stage;
    /** Set by the framework's BEGIN. */
    branch: OwnBranch | undefined;
    /** `keepsConnection`: the framework's hooks may use the connection after the transaction, until they release it. */
    constructor(resource: string, enlistments: Enlistments, keepsConnection: boolean);
    /** Resolves when the framework has flushed its changes and has sent COMMIT. */
    get committing(): Promise<unknown>;
    /** Lets that COMMIT succeed, or fail with `error`. Only the first call counts. */
    settle(error?: unknown): void;
    /** Serves the framework's checkout. Undefined: it is another checkout, such as one of a hook. */
    lend(pool: Pool): Promise<object> | undefined;
}

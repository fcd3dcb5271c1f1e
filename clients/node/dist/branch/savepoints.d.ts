import { type Operation } from '../drivers/borrower.js';
import { AssentError } from '../values/errors.js';
import { type Level } from './level.js';
import type { OwnBranch } from './own-branch.js';
export declare class Savepoints {
    #private;
    readonly branch: OwnBranch;
    constructor(branch: OwnBranch);
    /** `owner` is the level whose transaction object was used. The statement belongs to an inner one that calls it. */
    submit(operation: Operation, owner?: Level): void;
    /** Whether a statement has failed since the savepoint of this level, so that only a rollback can follow. */
    failureIn(level: Level): AssentError | undefined;
}

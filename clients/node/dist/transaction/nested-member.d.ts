import type { Level } from '../branch/level.js';
import type { Pool } from '../branch/pool.js';
import { AssentError } from '../values/errors.js';
import type { Enlistments } from './enlistments.js';
import { Member } from './member.js';
export declare const otherModes: (resource: string) => AssentError;
export declare class NestedMember extends Member {
    #private;
    readonly level: Level;
    readonly hasOptions: boolean;
    /** `hasOptions`: the application has passed `transactionOptions` for the resource. */
    constructor(resource: string, enlistments: Enlistments, level: Level, hasOptions: boolean);
    start(): void;
    protected checkOut(pool: Pool): Promise<object>;
}

import type { Driver } from '../drivers/driver.js';
import { BranchStatements } from '../generated/messages.js';
import type { Modes } from './guards/sql.js';
import { PostgresMarks } from './postgres-marks.js';
export interface Registered {
    readonly gid: string;
    readonly kind: string;
    readonly statements?: BranchStatements | undefined;
}
export declare class BranchSql {
    #private;
    readonly family: Driver['family'];
    readonly given: BranchStatements;
    readonly postgres: boolean;
    readonly marks: PostgresMarks | undefined;
    /** MariaDB: one statement checks the session and the server, and ends and prepares the branch. */
    readonly compound: boolean;
    /** Across databases: the server's statements set the level, and order the commit. */
    readonly serializable: boolean;
    constructor({ gid, kind, statements }: Registered, family: Driver['family']);
    begin({ isolation, readOnly }: Modes): readonly string[];
    /** The last text is the one that prepares. */
    prepare(): readonly string[];
    /** Instead of a compound statement that has refused a session without its mark. */
    prepareUnmarked(): readonly string[];
    commit(): readonly string[];
    rollback(): readonly string[];
}

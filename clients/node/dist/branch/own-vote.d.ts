import { type Session } from '../drivers/session.js';
import type { Ticket } from '../generated/messages.js';
import type { BranchSql } from './branch-sql.js';
export declare class OwnVote {
    #private;
    readonly session: Session;
    readonly gid: string;
    readonly verifier: string;
    readonly sql: BranchSql;
    /** PostgreSQL may have prepared the branch without waiting for its standby. */
    warned: boolean;
    constructor(session: Session, gid: string, verifier: string, sql: BranchSql);
    /** Whether a successful check is all that the vote still needs. */
    get needsOnlyCheck(): boolean;
    /** Takes the result of a check that has succeeded. */
    readCheck(rows: unknown, before: 'PREPARE' | 'COMMIT'): void;
    readPosition(rows: unknown): void;
    /** The agent then verifies the session's next branch. */
    dropEvidence(): void;
    /** Keeps the evidence from the agent's vote on this branch. */
    verify(evidence: string): void;
    get ticket(): Ticket | undefined;
}

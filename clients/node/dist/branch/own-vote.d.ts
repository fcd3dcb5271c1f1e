import { type Session } from '../drivers/session.js';
import type { Ticket } from '../generated/messages.js';
export declare class OwnVote {
    #private;
    readonly session: Session;
    readonly gid: string;
    readonly tells: boolean;
    /** `tells`: the check returns the mark and a token. Otherwise its success is the proof. */
    constructor(session: Session, gid: string, resource: string, tells: boolean);
    get verified(): boolean;
    /** Takes the result of a check that has succeeded. */
    read(rows: unknown): void;
    /** Keeps the evidence from the agent's vote on this branch. */
    verify(evidence: string): void;
    get ticket(): Ticket | undefined;
}

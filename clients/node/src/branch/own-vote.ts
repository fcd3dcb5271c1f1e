// The vote of a marked session for one of its branches (docs/internals/protocols.md 5.1).
import {firstValue, type Session} from '../drivers/session.js';
import type {Ticket} from '../generated/messages.js';
import type {BranchSql} from './branch-sql.js';

/** Splits `MARK TOKEN`. NULL has no token. */
function markAndToken(rows: unknown): [string, string | undefined] {
  const value = firstValue(rows);
  const space = value.indexOf(' ');
  return space < 0 ? [value, undefined] : [value.slice(0, space), value.slice(space + 1)];
}

export class OwnVote {
  /** PostgreSQL may have prepared the branch without waiting for its standby. */
  warned = false;
  readonly #mark: string;
  /** Set once the check has succeeded, unless it has refused the vote. */
  #token: string | undefined;
  /** Undefined: the vote needs a position, and has none. */
  #position: string | undefined;

  constructor(readonly session: Session, readonly gid: string, readonly verifier: string, readonly sql: BranchSql) {
    this.#mark = session.mark;
    // On MySQL only the position's query checks the mark.
    if (!sql.steps.position && (sql.given.prepareTells || sql.compound)) this.#position = '';
  }

  /** Whether a successful check is all that the vote still needs. */
  get needsOnlyCheck(): boolean { return this.#position !== undefined && this.session.evidence.has(this.verifier); }

  /** Takes the result of a check that has succeeded. */
  readCheck(rows: unknown, before: 'PREPARE' | 'COMMIT'): void {
    if (!this.sql.given.prepareTells) {
      this.#token = '';
      return;
    }
    const [mark, token] = markAndToken(rows);
    this.#token = mark === this.#mark && token ? token : undefined;
    if (token === undefined) return;  // The agent must verify this branch, but the mark may be intact.
    if (mark !== this.#mark) this.#loseMark();
    else if (token === '' && before === 'PREPARE') this.dropEvidence();
  }

  readPosition(rows: unknown): void {
    const [mark, position] = markAndToken(rows);
    if (mark !== this.#mark) this.#loseMark();
    else if (position) this.#position = position;
  }

  /** The agent then verifies the session's next branch. */
  dropEvidence(): void { this.session.evidence.delete(this.verifier); }

  /** Keeps the evidence from the agent's vote on this branch. */
  verify(evidence: string): void {
    if (this.#token !== undefined && this.session.mark === this.#mark) {
      this.session.evidence.set(this.verifier, evidence);
    }
  }

  get ticket(): Ticket | undefined {
    const [evidence, token, position] = [this.session.evidence.get(this.verifier), this.#token, this.#position];
    if (evidence === undefined || token === undefined || position === undefined || this.warned) return undefined;
    return {gid: this.gid, agentIncarnation: 0, evidence: evidence.replace('{}', token), readOnly: false, position};
  }

  #loseMark(): void { if (this.session.mark === this.#mark) this.session.loseMark(); }
}

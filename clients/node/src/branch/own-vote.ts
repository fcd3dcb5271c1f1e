// The vote of a marked session for one of its branches (docs/internals/protocols.md 5.1).
import {firstValue, type Session} from '../drivers/session.js';
import type {Ticket} from '../generated/messages.js';

export class OwnVote {
  readonly #mark: string;
  readonly #verifier: string;
  /** Set once the session has proved that it is the marked one. */
  #token: string | undefined;

  /** `tells`: the check returns the mark and a token. Otherwise its success is the proof. */
  constructor(readonly session: Session, readonly gid: string, resource: string, readonly tells: boolean) {
    this.#mark = session.mark;
    this.#verifier = `${gid.split('.', 2).join('.')} ${resource}`;
  }

  get verified(): boolean { return this.session.evidence.has(this.#verifier); }

  /** Takes the result of a check that has succeeded. */
  read(rows: unknown): void {
    const [mark, token] = this.tells ? firstValue(rows).split(' ') : [this.#mark, ''];
    this.#token = mark === this.#mark ? token : undefined;
    // NULL has no token: the agent must verify this branch, but the mark may be intact.
    if (token !== undefined && mark !== this.#mark && this.session.mark === this.#mark) this.session.loseMark();
  }

  /** Keeps the evidence from the agent's vote on this branch. */
  verify(evidence: string): void { if (this.#token !== undefined) this.session.evidence.set(this.#verifier, evidence); }

  get ticket(): Ticket | undefined {
    const evidence = this.session.evidence.get(this.#verifier);
    if (evidence === undefined || this.#token === undefined) return undefined;
    return {gid: this.gid, agentIncarnation: 0, evidence: evidence.replace('{}', this.#token), readOnly: false};
  }
}

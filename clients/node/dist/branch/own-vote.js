"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.OwnVote = void 0;
// The vote of a marked session for one of its branches (docs/internals/protocols.md 5.1).
const session_js_1 = require("../drivers/session.js");
/** Splits `MARK TOKEN`. NULL has no token. */
function markAndToken(rows) {
    const value = (0, session_js_1.firstValue)(rows);
    const space = value.indexOf(' ');
    return space < 0 ? [value, undefined] : [value.slice(0, space), value.slice(space + 1)];
}
class OwnVote {
    session;
    gid;
    verifier;
    sql;
    /** PostgreSQL may have prepared the branch without waiting for its standby. */
    warned = false;
    #mark;
    /** Set once the check has succeeded, unless it has refused the vote. */
    #token;
    /** Undefined: the vote needs a position, and has none. */
    #position;
    constructor(session, gid, verifier, sql) {
        this.session = session;
        this.gid = gid;
        this.verifier = verifier;
        this.sql = sql;
        this.#mark = session.mark;
        // On MySQL only the position's query checks the mark.
        if (!sql.steps.position && (sql.given.prepareTells || sql.compound))
            this.#position = '';
    }
    /** Whether a successful check is all that the vote still needs. */
    get needsOnlyCheck() { return this.#position !== undefined && this.session.evidence.has(this.verifier); }
    /** Takes the result of a check that has succeeded. */
    readCheck(rows, before) {
        if (!this.sql.given.prepareTells) {
            this.#token = '';
            return;
        }
        const [mark, token] = markAndToken(rows);
        this.#token = mark === this.#mark && token ? token : undefined;
        if (token === undefined)
            return; // The agent must verify this branch, but the mark may be intact.
        if (mark !== this.#mark)
            this.#loseMark();
        else if (token === '' && before === 'PREPARE')
            this.dropEvidence();
    }
    readPosition(rows) {
        const [mark, position] = markAndToken(rows);
        if (mark !== this.#mark)
            this.#loseMark();
        else if (position)
            this.#position = position;
    }
    /** The agent then verifies the session's next branch. */
    dropEvidence() { this.session.evidence.delete(this.verifier); }
    /** Keeps the evidence from the agent's vote on this branch. */
    verify(evidence) {
        if (this.#token !== undefined && this.session.mark === this.#mark) {
            this.session.evidence.set(this.verifier, evidence);
        }
    }
    get ticket() {
        const [evidence, token, position] = [this.session.evidence.get(this.verifier), this.#token, this.#position];
        if (evidence === undefined || token === undefined || position === undefined || this.warned)
            return undefined;
        return { gid: this.gid, agentIncarnation: 0, evidence: evidence.replace('{}', token), readOnly: false, position };
    }
    #loseMark() { if (this.session.mark === this.#mark)
        this.session.loseMark(); }
}
exports.OwnVote = OwnVote;

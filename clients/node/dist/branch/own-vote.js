"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.OwnVote = void 0;
// The vote of a marked session for one of its branches (docs/internals/protocols.md 5.1).
const session_js_1 = require("../drivers/session.js");
class OwnVote {
    session;
    gid;
    tells;
    #mark;
    #verifier;
    /** Set once the session has proved that it is the marked one. */
    #token;
    /** `tells`: the check returns the mark and a token. Otherwise its success is the proof. */
    constructor(session, gid, resource, tells) {
        this.session = session;
        this.gid = gid;
        this.tells = tells;
        this.#mark = session.mark;
        this.#verifier = `${gid.split('.', 2).join('.')} ${resource}`;
    }
    get verified() { return this.session.evidence.has(this.#verifier); }
    /** Takes the result of a check that has succeeded. */
    read(rows) {
        const [mark, token] = this.tells ? (0, session_js_1.firstValue)(rows).split(' ') : [this.#mark, ''];
        this.#token = mark === this.#mark ? token : undefined;
        // NULL has no token: the agent must verify this branch, but the mark may be intact.
        if (token !== undefined && mark !== this.#mark && this.session.mark === this.#mark)
            this.session.loseMark();
    }
    /** Keeps the evidence from the agent's vote on this branch. */
    verify(evidence) { if (this.#token !== undefined)
        this.session.evidence.set(this.#verifier, evidence); }
    get ticket() {
        const evidence = this.session.evidence.get(this.#verifier);
        if (evidence === undefined || this.#token === undefined)
            return undefined;
        return { gid: this.gid, agentIncarnation: 0, evidence: evidence.replace('{}', this.#token), readOnly: false };
    }
}
exports.OwnVote = OwnVote;

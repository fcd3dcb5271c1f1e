"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.BranchSql = void 0;
const messages_js_1 = require("../generated/messages.js");
const postgres_marks_js_1 = require("./postgres-marks.js");
class BranchSql {
    family;
    given;
    postgres;
    marks;
    /** MariaDB: one statement checks the session and the server, and ends and prepares the branch. */
    compound;
    /** Across databases: the server's statements set the level, and order the commit. */
    serializable;
    constructor({ gid, kind, statements }, family) {
        this.family = family;
        const { mark, prepare, prepareTells } = this.given = statements ?? messages_js_1.BranchStatements.decode(Buffer.alloc(0));
        this.postgres = kind === 'postgresql';
        this.compound = kind === 'mariadb' && mark !== '';
        this.serializable = this.given.begin.some((sql) => sql.includes('ISOLATION LEVEL SERIALIZABLE'));
        // Unlike XA PREPARE, this statement does not check which transaction it prepares.
        if (prepare.at(-1)?.startsWith('PREPARE TRANSACTION'))
            this.marks = new postgres_marks_js_1.PostgresMarks(gid, prepareTells);
    }
    begin({ isolation, readOnly }) {
        const modes = [isolation && `ISOLATION LEVEL ${isolation}`, readOnly && 'READ ONLY'].filter(Boolean).join(', ');
        const set = modes && !this.serializable ? [`SET TRANSACTION ${modes}`] : [];
        const { begin, tag } = this.given;
        const statements = this.postgres ? [...begin, ...set, ...this.marks?.set ?? []] : [...set, ...begin];
        return this.#combine([...statements, ...tag]);
    }
    /** The last text is the one that prepares. */
    prepare() {
        const { mark, prepare } = this.given;
        if (mark)
            return this.#combine(prepare);
        return this.#combine([...this.marks ? [this.marks.checkSame] : [], ...this.#onlyOnPrimary(prepare)]);
    }
    /** Instead of a compound statement that has refused a session without its mark. */
    prepareUnmarked() {
        const { abandon, commit } = this.given;
        return this.#onlyOnPrimary([...abandon.slice(0, -1), commit.replace('XA COMMIT', 'XA PREPARE')]);
    }
    commit() {
        const texts = this.#onlyOnPrimary([this.given.commit]);
        return this.compound && texts.length > 1 ? [`BEGIN NOT ATOMIC ${texts.join('; ')}; END`] : texts;
    }
    rollback() { return this.#onlyOnPrimary([this.given.rollback]); }
    /** A demoted MySQL or MariaDB still executes XA statements, which the new primary never sees. */
    #onlyOnPrimary(statements) {
        const { checkPrimary } = this.given;
        if (this.postgres || !checkPrimary)
            return statements;
        return [...statements.slice(0, -1), checkPrimary, ...statements.slice(-1)];
    }
    /** pg sends several statements in one round trip. */
    #combine(statements) {
        return this.family === 'pg' ? [statements.join('; ')] : statements;
    }
}
exports.BranchSql = BranchSql;

"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.Rollbacks = void 0;
// Reports the rollbacks to savepoints that the application or its framework makes, for work outside the databases.
const time_js_1 = require("../values/time.js");
const sql_js_1 = require("./guards/sql.js");
class Rollbacks {
    #listeners;
    /** By session, oldest first: the savepoints since the first `watch`. Any other savepoint precedes that call. */
    #savepoints;
    /** By borrower: when its local transaction began, if that was after the first `watch`. */
    #begun;
    watch(listener) {
        (this.#listeners ??= new Set()).add(listener);
        this.#savepoints ??= new Map();
        this.#begun ??= new Map();
    }
    /** Follows a local transaction that runs as a savepoint. */
    noteLocal(session, borrower, kind) {
        if (kind === 'rollback')
            this.#report(session, this.#begun?.get(borrower));
        if (kind === 'begin')
            this.#begun?.set(borrower, (0, time_js_1.tick)());
        else
            this.#begun?.delete(borrower);
    }
    /** Follows the savepoints of one session. */
    noteStatement(session, sql, postgres) {
        if (!this.#savepoints || !/\b(SAVEPOINT|RELEASE|ROLLBACK)\b/i.test(sql))
            return;
        const stack = this.#savepoints.get(session) ?? [];
        this.#savepoints.set(session, stack);
        const [, verb, name] = sql_js_1.SAVEPOINT_COMMAND.exec(sql)?.map((part) => part.toUpperCase()) ?? [];
        if (!verb || !name) {
            // A savepoint whose name cannot be read may be any of them.
            const kinds = (0, sql_js_1.kindsIn)(sql, (0, sql_js_1.defaultSyntax)(postgres));
            if (kinds.includes('rollback-to'))
                this.#report(session);
            if (kinds.includes('select'))
                stack.length = 0; // The kind of RELEASE.
        }
        else if (verb === 'SAVEPOINT') {
            stack.push({ name, at: (0, time_js_1.tick)() });
        }
        else {
            const index = stack.map((one) => one.name).lastIndexOf(name);
            const releases = verb.startsWith('RELEASE');
            if (!releases)
                this.#report(session, stack[index]?.at);
            stack.length = Math.max(0, releases ? index : index + 1);
        }
    }
    #report(session, time = 0) { for (const listener of this.#listeners ?? [])
        listener(time, session); }
}
exports.Rollbacks = Rollbacks;

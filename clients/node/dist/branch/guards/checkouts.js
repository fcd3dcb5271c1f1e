"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.Checkouts = void 0;
const screen_js_1 = require("./screen.js");
const COMMAND = String.raw `(?:^|;)\s*(?:(USE)\b|(RE)?SET\s+(?:(?:SESSION|LOCAL)\s+|@@(?:SESSION\.)?)?([@\w.]+))`;
const SETTING = new RegExp(String.raw `(?:${COMMAND}|\bset_config\s*\(\s*(?:'([^']*)')?)[^;]*`, 'gi');
const MAY_SET = /^\s*((USE|SET|RESET)\b|SELECT\s+(pg_catalog\.)?set_config\b)/i;
const OF_THE_TRANSACTION = /^(transaction|constraints|characteristics|statement)$/;
// These select the tables or the rows that other statements reach. Row-level security reads names with a dot.
const SELECTS_DATA = /^(use|search_path|role|authorization|set_config)$|\./;
const READS_LAST_WRITE = /\b(LAST_INSERT_ID|LASTVAL|ROW_COUNT)\s*\(\s*\)|\bCURRVAL\s*\(/i;
const REMEDY = 'the checkouts of a transaction share one session; run these tasks one after another';
class Checkouts {
    main;
    #current = new Map();
    /** What each unfinished borrower has set. */
    #expected = new Map();
    #writers = new WeakSet();
    #lastWriter;
    /** The settings of `main` are those of the whole transaction. */
    constructor(main) {
        this.main = main;
    }
    /** It was released, or its local transaction has ended. */
    finish(borrower) { this.#expected.delete(borrower); }
    /** Called before each statement. Returns the reason for refusing it, if any. */
    admit(borrower, sql, kind) {
        if (kind === 'commit' || kind === 'rollback')
            this.finish(borrower);
        const sets = MAY_SET.test(sql) && this.#noteSettings(borrower, sql);
        if (kind !== 'read' && kind !== 'select' && kind !== 'write')
            return undefined;
        if (sets && !/;\s*\S/.test(sql))
            return undefined;
        const name = this.#foreignSetting(borrower);
        if (name)
            return `${(0, screen_js_1.excerpt)(sql)} would run with another checkout's value of ${name}: ${REMEDY}`;
        if (this.#lastWriter !== borrower && this.#writers.has(borrower) && READS_LAST_WRITE.test(sql)) {
            return `${(0, screen_js_1.excerpt)(sql)} would see the result of another checkout's statement: ${REMEDY}`;
        }
        if (kind === 'write')
            this.#writers.add(this.#lastWriter = borrower);
        return undefined;
    }
    #noteSettings(by, sql) {
        const matches = [...sql.matchAll(SETTING)];
        for (const [statement, use, reset, variable, configured] of matches) {
            const given = (use ?? variable ?? configured ?? 'set_config').toLowerCase();
            if (OF_THE_TRANSACTION.test(given))
                continue;
            const name = given === 'schema' ? 'search_path' : given;
            const setting = { by, text: /\$\d|\?/.test(statement) ? undefined : statement };
            const expected = this.#expected.get(by) ?? new Map();
            this.#current.set(name, setting);
            if (reset)
                expected.delete(name);
            else
                this.#expected.set(by, expected.set(name, setting));
        }
        return matches.length > 0;
    }
    #foreignSetting(borrower) {
        for (const [name, { by, text }] of this.#current) {
            if (by === borrower)
                continue;
            const own = this.#expected.get(borrower)?.get(name);
            const inherited = by === this.main || borrower.localCalls.some(({ owner }) => owner === by);
            if (own ? text === undefined || own.text !== text :
                !inherited && SELECTS_DATA.test(name) && this.#expected.get(by)?.has(name))
                return name;
        }
        return undefined;
    }
}
exports.Checkouts = Checkouts;

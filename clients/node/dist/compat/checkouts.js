"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.guardCheckouts = void 0;
// The checkouts of a transaction share one session, but the application may expect one for each. This finds the
// statements that would act on another checkout's session state.
const guard_js_1 = require("../branch/guards/guard.js");
const screen_js_1 = require("../branch/guards/screen.js");
const prisma_js_1 = require("./prisma.js");
const COMMAND = String.raw `(?:^|;)\s*(?:(USE)\b|(RE)?SET\s+(?:(?:SESSION|LOCAL)\s+|@@(?:SESSION\.)?)?([@\w.]+))`;
const SETTING = new RegExp(String.raw `(?:${COMMAND}|\bset_config\s*\(\s*(?:'([^']*)')?)[^;]*`, 'gi');
const MAY_SET = /^\s*((USE|SET|RESET)\b|SELECT\s+(pg_catalog\.)?set_config\b)/i;
const OF_THE_TRANSACTION = /^(transaction|constraints|characteristics|statement)$/;
// These select the tables or the rows that other statements reach. Row-level security reads names with a dot.
const SELECTS_DATA = /^(use|search_path|role|authorization|set_config)$|\./;
// These change neither the data that a statement reaches nor its result.
const TUNING = /^(\w+_timeout|max_(statement|execution)_time|application_name|\w*work_mem|enable_\w+|jit)$/;
const SETS_SEVERAL = /,.*(=|set_config)/is;
const UNTIL_COMMIT = /^;?\s*SET\s+LOCAL\b|,\s*true\s*\)/i;
const INSERTS_NOTHING = /^\s*(UPDATE|DELETE)\b(?!.*\b(LAST_INSERT_ID\s*\(\s*[^\s)]|NEXTVAL\b))/is;
const INSERTS_INTO = /^\s*INSERT\s+INTO\s+(?:[\w"]+\.)?"?(\w+)/i;
/** Substitutes the parameters of pg, so that two settings can be compared. */
const withValues = ({ sql, values }) => sql.replace(/\$(\d+)/g, (placeholder, number) => {
    const value = Array.isArray(values) ? values[Number(number) - 1] : undefined;
    if (typeof value === 'boolean')
        return String(value);
    if (typeof value !== 'string' && typeof value !== 'number' && typeof value !== 'bigint')
        return placeholder;
    return `'${String(value).replace(/[%';,$?]/g, (special) => `%${special.charCodeAt(0)}`)}'`;
});
const REMEDY = 'the checkouts of a transaction share one session; run these tasks one after another';
class Checkouts {
    main;
    #prisma = new prisma_js_1.PrismaCheckouts();
    #current = new Map();
    /** The settings that each unfinished borrower has made. */
    #expected = new Map();
    /** The borrower that last replaced each result that the session keeps: of any 'write', of an 'insert', or of an
     * insert into one table. The last kind has the table's name after a space. */
    #lastWriters = new Map();
    #written = new WeakMap();
    /** The settings of `main` are those of the whole transaction. */
    constructor(main) {
        this.main = main;
    }
    /** It was released, or its local transaction has ended. */
    finish(borrower) { this.#expected.delete(borrower); }
    submit(borrower, operation, kind) {
        // Only a checkout is found through the asynchronous context.
        if (!operation.fromPrisma || borrower === this.main)
            return operation;
        return this.#prisma.admit(borrower, operation, kind) ?? prisma_js_1.PRISMA_REFUSED;
    }
    admit(borrower, operation, kind, inLocal) {
        const { sql } = operation;
        if (kind === 'commit' || kind === 'rollback')
            this.finish(borrower);
        const sets = MAY_SET.test(sql) && this.#noteSettings(borrower, withValues(operation), inLocal);
        if (kind !== 'read' && kind !== 'select' && kind !== 'write')
            return undefined;
        if (sets && !/;\s*\S/.test(sql))
            return undefined;
        const name = this.#foreignSetting(borrower);
        if (name)
            return `${(0, screen_js_1.excerpt)(sql)} would run with another checkout's value of ${name}: ${REMEDY}`;
        if (this.#readsForeignResult(borrower, sql)) {
            return `${(0, screen_js_1.excerpt)(sql)} would see the result of another checkout's statement: ${REMEDY}`;
        }
        if (kind === 'write')
            this.#noteWrite(borrower, sql);
        return undefined;
    }
    #noteWrite(by, sql) {
        const written = this.#written.get(by) ?? new Set();
        const table = INSERTS_INTO.exec(sql)?.[1]?.toLowerCase() ?? '';
        for (const result of INSERTS_NOTHING.test(sql) ? ['write'] : ['write', 'insert', ` ${table}`]) {
            this.#lastWriters.set(result, by);
            this.#written.set(by, written.add(result));
        }
    }
    #readsForeignResult(borrower, sql) {
        const replaced = [...this.#written.get(borrower) ?? []].filter((one) => this.#lastWriters.get(one) !== borrower);
        if (replaced.length === 0)
            return false;
        // On PostgreSQL, the trigger of any write may change lastval.
        if (replaced.includes('write') && /\b(LASTVAL|ROW_COUNT)\s*\(\s*\)/i.test(sql))
            return true;
        if (replaced.includes('insert') && /\bLAST_INSERT_ID\s*\(\s*\)/i.test(sql))
            return true;
        const sequences = sql.match(/\bCURRVAL\s*\([^)]*/gi)?.join().toLowerCase();
        if (!sequences)
            return false;
        // A sequence is usually named after its table. Otherwise it may be that of any table.
        const tables = [...this.#written.get(borrower) ?? []].filter((one) => one.startsWith(' '));
        const named = tables.filter((one) => one !== ' ' && sequences.includes(one.slice(1)));
        return (named.length > 0 ? named : tables).some((one) => replaced.includes(one));
    }
    #noteSettings(by, sql, inLocal) {
        const matches = [...sql.matchAll(SETTING)];
        for (const [statement, use, reset, variable, configured] of matches) {
            const given = (use ?? variable ?? configured ?? 'set_config').toLowerCase();
            if (OF_THE_TRANSACTION.test(given) || (TUNING.test(given) && !SETS_SEVERAL.test(statement)))
                continue;
            const name = given === 'schema' ? 'search_path' : given;
            const shared = by === this.main || (!inLocal && UNTIL_COMMIT.test(statement));
            const setting = { by, shared, text: /\$\d|\?/.test(statement) ? undefined : statement };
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
        for (const [name, { by, text, shared }] of this.#current) {
            if (by === borrower)
                continue;
            const own = this.#expected.get(borrower)?.get(name);
            const inherited = shared || borrower.localCalls.some(({ owner }) => owner === by);
            if (own ? text === undefined || own.text !== text :
                !inherited && SELECTS_DATA.test(name) && this.#expected.get(by)?.has(name))
                return name;
        }
        return undefined;
    }
}
const guardCheckouts = (resource, state, session) => new guard_js_1.Guard(resource, state, session, (main) => new Checkouts(main));
exports.guardCheckouts = guardCheckouts;

"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.settingsOf = exports.SessionSettings = void 0;
const session_js_1 = require("../../drivers/session.js");
/** This class itself serves an OwnConnection, which need not return rows. */
class SessionSettings {
    run;
    postponed;
    lockTimeoutMs;
    constructor(run, postponed, lockTimeoutMs) {
        this.run = run;
        this.postponed = postponed;
        this.lockTimeoutMs = lockTimeoutMs;
    }
    /** Called before BEGIN. The statement that it postpones precedes the first savepoint. */
    start() { return Promise.resolve(); }
    /** Postpones the statements that end a call. `onWritten` is called if their result shows that it has written. */
    release(savepoint, onWritten) {
        this.postponed.add(`RELEASE SAVEPOINT ${savepoint}`);
        this.restore?.(onWritten);
    }
    /** The statement that removes the settings that would outlast the transaction, if any. */
    get reset() { return ''; }
}
exports.SessionSettings = SessionSettings;
const literal = (text) => `E'${text.replace(/['\\]/g, '$&$&')}'`;
// Row-level security reads names with a dot.
const CUSTOM_SETTING = /\b(?:RE)?SET\s+(?:(?:LOCAL|SESSION)\s+)?"?(\w+"?\."?[\w.]+)|\bset_config\s*\(\s*(?:'([^']+)'|\$(\d+))/gi;
class PostgresSettings extends SessionSettings {
    /** By name: the values with which each call starts. */
    #initial = new Map();
    #hasId = false;
    async start() {
        // After BEGIN, this query would fix the snapshot and the isolation level.
        const [role, path, timeoutMs] = JSON.parse((0, session_js_1.firstValue)(await this.run("SELECT json_build_array(current_setting('role'), current_setting('search_path'), " +
            "round(1000 * extract(epoch FROM current_setting('lock_timeout')::interval)))::text")));
        const limitMs = Math.min(timeoutMs || this.lockTimeoutMs, this.lockTimeoutMs || timeoutMs);
        this.#initial.set('role', role).set('search_path', path).set('lock_timeout', String(limitMs));
        if (limitMs !== timeoutMs)
            this.postponed.addFirst(`SET LOCAL lock_timeout = ${limitMs}`);
    }
    async beforeStatement({ sql, values }) {
        for (const [, plain, configured, number] of sql.matchAll(CUSTOM_SETTING)) {
            const bound = Array.isArray(values) ? values[Number(number) - 1] : undefined;
            const name = String(plain?.replaceAll('"', '') ?? configured ?? bound).toLowerCase();
            if (!/^[a-z_]\w*(\.[a-z_]\w*)+$/.test(name) || this.#initial.has(name))
                continue;
            this.#initial.set(name, (0, session_js_1.firstValue)(await this.run(`SELECT coalesce(current_setting('${name}', true), '')`)));
        }
    }
    restore(onWritten) {
        const restore = [...this.#initial].map(([name, value]) => `set_config('${name}', ${literal(value)}, true)`);
        const query = `SELECT (txid_current_if_assigned() IS NOT NULL)::text AS id, ${restore.join(', ')}`;
        this.postponed.addFirst(query, (rows) => {
            const hadId = this.#hasId;
            this.#hasId = (0, session_js_1.firstValue)(rows) === 'true';
            if (this.#hasId && !hadId)
                onWritten();
        });
    }
}
const LOCK_WAITS = ['innodb_lock_wait_timeout', 'lock_wait_timeout'];
/** MariaDB and MySQL have no transaction-local settings, so a call sees the same settings as any user of the pool. */
class MysqlSettings extends SessionSettings {
    #reset = '';
    get reset() { return this.#reset; }
    async start() {
        if (this.lockTimeoutMs === 0)
            return;
        const limit = Math.ceil(this.lockTimeoutMs / 1000);
        const before = (0, session_js_1.firstValue)(await this.run(`SELECT CONCAT_WS(' ', @@${LOCK_WAITS.join(', @@')})`)).split(' ');
        const longer = LOCK_WAITS.map((name, index) => ({ name, seconds: Number(before[index]) }))
            .filter(({ seconds }) => seconds > limit);
        if (longer.length === 0)
            return;
        // A value that the application has set meanwhile stays.
        this.#reset = 'SET SESSION ' + longer.map(({ name, seconds }) => `${name} = CAST(IF(@@${name} = ${limit}, ${seconds}, @@${name}) AS UNSIGNED)`).join(', ');
        this.postponed.addFirst(`SET SESSION ${longer.map(({ name }) => `${name} = ${limit}`).join(', ')}`);
    }
}
const settingsOf = ({ family }, run, postponed, lockTimeoutMs) => new { pg: PostgresSettings, mysql: MysqlSettings, custom: SessionSettings }[family](run, postponed, lockTimeoutMs);
exports.settingsOf = settingsOf;

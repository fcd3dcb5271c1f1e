"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.PostgresMarks = exports.isMarkFailure = void 0;
exports.isInTransaction = isInTransaction;
// Statements that detect, inside PostgreSQL, a COMMIT or ROLLBACK that bypassed the guard. SET takes no snapshot, so
// the application can still start with SET TRANSACTION or LOCK TABLE. The checks report by failing, because an
// OwnConnection need not return rows.
const node_util_1 = require("node:util");
const driver_errors_js_1 = require("../drivers/driver-errors.js");
const errors_js_1 = require("../values/errors.js");
const SIGNAL = 'assent: unexpected transaction state';
const failIf = (setting, comparison) => `SELECT CAST(CASE WHEN coalesce(current_setting('assent.${setting}', true), '') ${comparison} ` +
    `THEN '${SIGNAL}' ELSE '0' END AS integer)`;
const isMarkFailure = (error) => (0, driver_errors_js_1.causesOf)(error).some((cause) => (0, errors_js_1.messageOf)(cause).includes(SIGNAL));
exports.isMarkFailure = isMarkFailure;
class PostgresMarks {
    gid;
    gidIsSet;
    /** `gidIsSet`: the server's statements set assent.gid themselves. */
    constructor(gid, gidIsSet) {
        this.gid = gid;
        this.gidIsSet = gidIsSet;
    }
    /** After BEGIN. */
    get set() {
        return [...this.gidIsSet ? [] : [`SET LOCAL assent.gid = '${this.gid}'`], `SET assent.committed = '${this.gid}'`];
    }
    /** Before PREPARE or ROLLBACK. */
    get checkSame() { return failIf('gid', `<> '${this.gid}'`); }
    /** After ROLLBACK: a session setting survives only if its transaction was committed. */
    get checkUndone() { return failIf('committed', `= '${this.gid}'`); }
}
exports.PostgresMarks = PostgresMarks;
/** For an OwnConnection. It leaves a transaction that it finds usable. */
async function isInTransaction(run) {
    // A local setting outlives its statement only inside a transaction.
    await run("SELECT set_config('assent.probe', 'busy', true)");
    const rows = (0, node_util_1.inspect)(await run("SELECT 'assent:' || coalesce(nullif(current_setting('assent.probe', true), ''), " +
        "'idle')"));
    const [, state] = /assent:(busy|idle)/.exec(rows) ?? [];
    // Without rows only a failure can tell, at the cost of a line in the server's log.
    return state ? state === 'busy' : run('SAVEPOINT assent_probe').then(() => true, () => false);
}

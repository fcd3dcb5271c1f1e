"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.FrameworkStatements = exports.isResourceName = exports.isInterruption = void 0;
exports.checkResourceName = checkResourceName;
exports.localTransaction = localTransaction;
exports.fillIn = fillIn;
// The SQL of a transaction that is not yet registered with a coordinator, and of its promotion
// (docs/internals/promotion.md).
const node_crypto_1 = require("node:crypto");
const driver_errors_js_1 = require("../drivers/driver-errors.js");
const messages_js_1 = require("../generated/messages.js");
const errors_js_1 = require("../values/errors.js");
const XA_FORMAT = 1095978572;
// MySQL ignores /*M! */. MariaDB with a binary log cannot recover a one-phase XA COMMIT, so there these write a commit
// marker and prepare. After a failure of xaCommit, the session may hold a prepared transaction, which an agent commits
// once the session has closed.
const xaEnd = (xid, name) => '/*M! BEGIN NOT ATOMIC DECLARE EXIT HANDLER FOR 1044, 1046, 1104, 1142, 1143, 1146, 1290, 1665, 1792 XA END ' +
    `${xid}; BEGIN IF @@log_bin AND @@sql_log_bin AND CONCAT(@@read_only) IN ('0', 'OFF') THEN SET @assent_before = ` +
    'IFNULL(@assent_writes, 0), @assent_writes = (SELECT SUM(variable_value) FROM information_schema.session_status ' +
    "WHERE variable_name IN ('HANDLER_WRITE', 'HANDLER_UPDATE', 'HANDLER_DELETE')); IF @assent_writes <> " +
    '@assent_before THEN BEGIN DECLARE EXIT HANDLER FOR 1205 DO SLEEP(1); BEGIN SET STATEMENT lock_wait_timeout = 0 ' +
    `FOR EXECUTE IMMEDIATE CONCAT('INSERT INTO assent_names (name, gid) VALUES (''${name}'', ''local ', @@server_id, ` +
    "' ', CONNECTION_ID(), ' ', UNIX_TIMESTAMP(), ' ', UUID_SHORT() << 8 >> 32, ''')'); SET @assent_writes = " +
    `@assent_writes + 1; END; END; END IF; END IF; */ XA END ${xid} /*M! ; END; END */`;
const xaCommit = (xid) => '/*M! IF @@log_bin AND @@sql_log_bin THEN BEGIN DECLARE EXIT HANDLER FOR 1399 DO 0; BEGIN IF CONCAT(@@read_only) ' +
    `NOT IN ('0', 'OFF') THEN XA COMMIT ${xid}; END IF; END; END; XA PREPARE ${xid}; BEGIN DECLARE EXIT HANDLER FOR ` +
    "SQLEXCEPTION SIGNAL SQLSTATE '08007' SET MYSQL_ERRNO = 1180, MESSAGE_TEXT = 'assent: the commit was interrupted, " +
    `and its outcome is unknown'; BEGIN XA COMMIT ${xid}; END; END; ELSE */ XA COMMIT ${xid} ONE PHASE /*M! ; END IF ` +
    '*/';
/** xaCommit's own error, KILL QUERY or max_statement_time. It looks like a refusal, but may follow XA PREPARE. */
const isInterruption = (error) => (0, driver_errors_js_1.hasCondition)('COMMIT_INTERRUPTED', 'COMMIT', error);
exports.isInterruption = isInterruption;
const NO_STATEMENTS = messages_js_1.BranchStatements.decode(Buffer.alloc(0));
const NO_STEPS = messages_js_1.BranchSteps.decode(Buffer.alloc(0));
const POSTGRESQL = { gid: '', kind: 'postgresql', statements: { ...NO_STATEMENTS, begin: ['BEGIN'], abandon: ['ROLLBACK'], steps: { ...NO_STEPS, commit: ['COMMIT'] } } };
const isResourceName = (name) => /^[a-z][a-z0-9_]{0,31}$/.test(name);
exports.isResourceName = isResourceName;
/** No server checks the name of a resource before the promotion, and XA START contains it. */
function checkResourceName(resource) {
    if ((0, exports.isResourceName)(resource))
        return;
    throw (0, errors_js_1.invalid)(`${JSON.stringify(resource)} is not a resource name: use one from \`assentctl resource list\``);
}
const NAME_DIGITS = 32;
let randomDigits = '';
/** Each call of randomBytes is slow, so one serves many names. */
function newLocalName() {
    randomDigits ||= (0, node_crypto_1.randomBytes)(64 * NAME_DIGITS).toString('hex');
    const name = randomDigits.slice(0, NAME_DIGITS);
    randomDigits = randomDigits.slice(NAME_DIGITS);
    return name;
}
/** Describes a new local transaction in the form of a branch, with an empty gid. */
function localTransaction(resource, family) {
    if (family === 'pg')
        return POSTGRESQL;
    const localName = newLocalName();
    const xid = `'${localName}','${resource}',${XA_FORMAT}`;
    return { gid: '', kind: 'mysql', localName, statements: {
            ...NO_STATEMENTS, begin: [`XA START ${xid}`], abandon: [`XA END ${xid}`, `XA ROLLBACK ${xid}`],
            steps: { ...NO_STEPS, tiedToSession: true, commit: [xaEnd(xid, localName), xaCommit(xid)] },
        } };
}
/** The statements with which a framework begins and ends its transaction on MariaDB or MySQL. */
class FrameworkStatements {
    #begin = ['BEGIN'];
    #commit = ['COMMIT'];
    #abandon = ['ROLLBACK'];
    /** Describes the transaction in the form of a branch. It reflects later calls of `note`. */
    get registered() {
        return { gid: '', kind: 'mysql', plain: true, statements: { ...NO_STATEMENTS, begin: this.#begin, abandon: this.#abandon, steps: { ...NO_STEPS, commit: this.#commit } } };
    }
    note(kind, sql) {
        if (kind === 'set-transaction')
            this.#begin.splice(-1, 0, sql);
        else
            ({ begin: this.#begin, commit: this.#commit, rollback: this.#abandon })[kind].splice(-1, 1, sql);
    }
}
exports.FrameworkStatements = FrameworkStatements;
/** Replaces each "{}" in the texts of `value`. */
function fillIn(value, identity) {
    if (typeof value === 'string')
        return value.replaceAll('{}', () => identity);
    if (Array.isArray(value))
        return value.map((item) => fillIn(item, identity));
    if (typeof value !== 'object' || value === null)
        return value;
    return Object.fromEntries(Object.entries(value).map(([name, item]) => [name, fillIn(item, identity)]));
}

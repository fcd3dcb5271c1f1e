"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.asCompound = void 0;
exports.checkResourceName = checkResourceName;
exports.localTransaction = localTransaction;
exports.fillIn = fillIn;
// The SQL of a transaction that no coordinator knows yet, and of its promotion (docs/internals/promotion.md).
const node_crypto_1 = require("node:crypto");
const messages_js_1 = require("../generated/messages.js");
const errors_js_1 = require("../values/errors.js");
const XA_FORMAT = 1095978572;
const NO_STATEMENTS = messages_js_1.BranchStatements.decode(Buffer.alloc(0));
const NO_STEPS = messages_js_1.BranchSteps.decode(Buffer.alloc(0));
const POSTGRESQL = { gid: '', kind: 'postgresql', statements: { ...NO_STATEMENTS, begin: ['BEGIN'], abandon: ['ROLLBACK'], steps: { ...NO_STEPS, commit: ['COMMIT'] } } };
/** No server checks the name of a resource before the promotion, and XA START contains it. */
function checkResourceName(resource) {
    if (/^[a-z][a-z0-9_]{0,31}$/.test(resource))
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
            steps: { ...NO_STEPS, tiedToSession: true, commit: [`XA END ${xid}`, `XA COMMIT ${xid} ONE PHASE`] },
        } };
}
/** MariaDB runs a compound statement in one round trip, and stops at its first error. MySQL has none. */
const asCompound = (statements) => [`BEGIN NOT ATOMIC ${statements.join('; ')}; END`];
exports.asCompound = asCompound;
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

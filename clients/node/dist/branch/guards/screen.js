"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.excerpt = void 0;
exports.screen = screen;
// Decides whether a statement may run on an enlisted connection.
const node_util_1 = require("node:util");
const session_js_1 = require("../../drivers/session.js");
const patch_js_1 = require("../../values/patch.js");
const sql_js_1 = require("./sql.js");
const excerpt = (sql) => JSON.stringify(sql.replace(/'.*/s, '...').slice(0, 60));
exports.excerpt = excerpt;
/** Undefined if the driver returns no rows. SHOW takes no snapshot. */
async function hasDefaultSyntax(session) {
    if (session.postgres) {
        return { on: true, off: false }[(0, session_js_1.firstValue)(await session.run('SHOW standard_conforming_strings'))];
    }
    const rows = (0, node_util_1.inspect)(await session.run("SHOW SESSION VARIABLES LIKE 'sql_mode'"));
    return rows.includes("'sql_mode'") ? !rows.includes('NO_BACKSLASH_ESCAPES') : undefined;
}
function whyRefusedIn(syntax, sql, kind, serializable) {
    if (kind !== 'forbidden')
        return serializable ? (0, sql_js_1.whyNotSerializable)(sql, syntax) : undefined;
    return `${(0, exports.excerpt)(sql)} is refused on an enlisted connection because it controls the transaction: send a plain ` +
        'BEGIN, COMMIT or ROLLBACK as a statement of its own';
}
/**
 * Returns the reason for refusing the text, if any. `kind` assumes the default string syntax. If the answer depends on
 * the session's syntax, which any statement can change, it returns a function that asks the server.
 */
function screen(sql, kind, session) {
    const { postgres, serializable } = session;
    if (session.staysReadOnly && kind.startsWith('set') && /READ\s+WRITE|_read_only/i.test(sql)) {
        return `${(0, exports.excerpt)(sql)} is refused because the transaction was begun as read-only: omit that option`;
    }
    const usual = (0, sql_js_1.defaultSyntax)(postgres);
    const byDefault = whyRefusedIn(usual, sql, kind, serializable);
    if (!/\\['"]/.test(sql))
        return byDefault;
    const other = { postgres, backslashEscapes: !usual.backslashEscapes };
    const otherwise = whyRefusedIn(other, sql, (0, sql_js_1.classify)(sql, other), serializable);
    if (byDefault === otherwise)
        return byDefault;
    return async () => {
        const isDefault = await hasDefaultSyntax(session).catch(patch_js_1.ignore);
        if (isDefault === undefined)
            return byDefault ?? otherwise;
        return isDefault ? byDefault : otherwise;
    };
}

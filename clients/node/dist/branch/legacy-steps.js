"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.legacySteps = legacySteps;
// Derives BranchSteps for servers that do not send them. Frozen: it depends on the exact SQL of those releases.
const messages_js_1 = require("../generated/messages.js");
const ENDED = 'assent: unexpected transaction state';
const failIf = (setting, comparison) => `SELECT CAST(CASE WHEN coalesce(current_setting('assent.${setting}', true), '') ${comparison} ` +
    `THEN '${ENDED}' ELSE '0' END AS integer)`;
function legacySteps(gid, kind, given) {
    const { abandon, begin, checkPrimary, commit, mark, prepare, prepareTells, rollback } = given;
    const tiedToSession = kind !== 'postgresql';
    const check = tiedToSession && checkPrimary ? [checkPrimary] : [];
    const steps = {
        ...messages_js_1.BranchSteps.decode(Buffer.alloc(0)), tiedToSession, commit: [...check, commit], rollback: [...check, rollback],
        serializable: begin.some((sql) => sql.includes('ISOLATION LEVEL SERIALIZABLE')),
        otherSessionToken: /session \S+ was reset/.exec(prepare.join())?.[0] ?? '',
    };
    if (kind === 'mariadb' && mark) {
        if (checkPrimary)
            steps.commit = [`BEGIN NOT ATOMIC ${checkPrimary}; ${commit}; END`];
        steps.prepareUnmarked = [...abandon.slice(0, -1), ...check, commit.replace('XA COMMIT', 'XA PREPARE')];
    }
    if (prepare.at(-1)?.startsWith('PREPARE TRANSACTION')) {
        if (!prepareTells)
            steps.marker = `SET LOCAL assent.gid = '${gid}'`;
        steps.markerCheck = failIf('gid', `<> '${gid}'`);
        steps.commitTrace = `SET assent.committed = '${gid}'`;
        steps.traceCheck = failIf('committed', `= '${gid}'`);
        steps.endedToken = ENDED;
    }
    return steps;
}

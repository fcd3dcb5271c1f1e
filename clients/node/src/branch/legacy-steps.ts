// Derives BranchSteps for servers that do not send them. Frozen: it depends on the exact SQL of those releases.
import {BranchSteps, type BranchStatements} from '../generated/messages.js';

const ENDED = 'assent: unexpected transaction state';

const failIf = (setting: string, comparison: string): string =>
  `SELECT CAST(CASE WHEN coalesce(current_setting('assent.${setting}', true), '') ${comparison} ` +
  `THEN '${ENDED}' ELSE '0' END AS integer)`;

export function legacySteps(gid: string, kind: string, given: BranchStatements): BranchSteps {
  const {abandon, begin, checkPrimary, commit, mark, prepare, prepareTells, rollback} = given;
  const tiedToSession = kind !== 'postgresql';
  const check = tiedToSession && checkPrimary ? [checkPrimary] : [];
  const steps: BranchSteps = {
    ...BranchSteps.decode(Buffer.alloc(0)), tiedToSession, commit: [...check, commit], rollback: [...check, rollback],
    serializable: begin.some((sql) => sql.includes('ISOLATION LEVEL SERIALIZABLE')),
    otherSessionToken: /session \S+ was reset/.exec(prepare.join())?.[0] ?? '',
  };
  if (kind === 'mariadb' && mark) {
    if (checkPrimary) steps.commit = [`BEGIN NOT ATOMIC ${checkPrimary}; ${commit}; END`];
    steps.prepareUnmarked = [...abandon.slice(0, -1), ...check, commit.replace('XA COMMIT', 'XA PREPARE')];
  }
  if (prepare.at(-1)?.startsWith('PREPARE TRANSACTION')) {
    if (!prepareTells) steps.marker = `SET LOCAL assent.gid = '${gid}'`;
    steps.markerCheck = failIf('gid', `<> '${gid}'`);
    steps.commitTrace = `SET assent.committed = '${gid}'`;
    steps.traceCheck = failIf('committed', `= '${gid}'`);
    steps.endedToken = ENDED;
  }
  return steps;
}

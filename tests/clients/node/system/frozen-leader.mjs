// A leader that stops responding without closing its connections.
import {execFileSync} from 'node:child_process';
import {assertKept, client, insert, test} from './fixture.mjs';

const {COORDINATORS, COORDINATOR_PIDS, PROGRAMS} = process.env;

function leaderPid() {
  const {members} = JSON.parse(
    execFileSync(`${PROGRAMS}/assentctl`, ['--json', '--endpoint', COORDINATORS, 'member', 'list'], {env: {}}));
  const {address} = members.find(({leader}) => leader);
  return Number(COORDINATOR_PIDS.split(',')[COORDINATORS.split(',').indexOf(address)]);
}

test('a transaction begins at the successor of a frozen leader', async (t) => {
  await client.transaction((tx) => tx.execute('bank_pg', insert(1)));
  const pid = leaderPid();
  t.after(() => process.kill(pid, 'SIGCONT'));
  process.kill(pid, 'SIGSTOP');
  await client.transaction({attempts: 5}, (tx) => tx.execute('bank_pg', insert(2)));
  await assertKept('bank_pg', [1, 2]);
});

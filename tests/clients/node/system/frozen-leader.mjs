// A leader that stops responding without closing its connections.
import assert from 'node:assert/strict';
import {execFileSync} from 'node:child_process';
import {readdirSync, readFileSync} from 'node:fs';
import {assertKept, client, insert, test} from './fixture.mjs';

const {COORDINATORS, PROGRAMS, QUICKSTART_PID} = process.env;
const read = (path) => readFileSync(path, 'utf8');

function leaderPid() {
  const {members} = JSON.parse(
    execFileSync(`${PROGRAMS}/assentctl`, ['--json', '--endpoint', COORDINATORS, 'member', 'list'], {env: {}}));
  const listen = `listen = "${members.find(({leader}) => leader).address}"`;
  const tasks = `/proc/${QUICKSTART_PID}/task`;
  const children = readdirSync(tasks).flatMap((task) => read(`${tasks}/${task}/children`).match(/\d+/g) ?? []);
  return Number(children.find((pid) => {
    const command = read(`/proc/${pid}/cmdline`).split('\0');
    return command[0].endsWith('/assentd.real') && read(command.at(-2)).split('\n').includes(listen);
  }) ?? assert.fail(`no coordinator has ${listen}`));
}

test('a transaction begins at the successor of a frozen leader', async (t) => {
  await client.transaction((tx) => tx.execute('bank_pg', insert(1)));
  const pid = leaderPid();
  t.after(() => process.kill(pid, 'SIGCONT'));
  process.kill(pid, 'SIGSTOP');
  await client.transaction({attempts: 5}, (tx) => tx.execute('bank_pg', insert(2)));
  await assertKept('bank_pg', [1, 2]);
});

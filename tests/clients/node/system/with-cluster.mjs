// with-cluster.mjs PROGRAMS COMMAND...: runs COMMAND while PostgreSQL, MariaDB, three coordinators and two agents are
// running. PROGRAMS is the directory of assent-quickstart and the servers. The addresses are in the environment.
import assert from 'node:assert/strict';
import {spawn} from 'node:child_process';
import {once} from 'node:events';
import {mkdtempSync, rmSync, symlinkSync, writeFileSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {join, resolve} from 'node:path';
import {createInterface} from 'node:readline';

// Keeps a stalled process from causing an election or an abort.
const SETTINGS = 'ASSENT_ELECTION_TIMEOUT_MS=5000 ASSENT_FINISH_GRACE_MS=15000 ASSENT_LINK_SILENCE_MAX_MS=60000 ' +
  'ASSENT_PREPARE_TIMEOUT_MS=60000 ASSENT_APPLY_WAIT_MS=60000';

const [programs, command, ...args] = process.argv.slice(2);
// assent-quickstart passes no settings to assentd, so a wrapper script sets them.
const wrappers = mkdtempSync(join(tmpdir(), 'assent-node-'));
symlinkSync(resolve(programs, 'assentd'), join(wrappers, 'assentd.real'));
writeFileSync(join(wrappers, 'assentd'), `#!/bin/sh\nexec /usr/bin/env ${SETTINGS} "$0.real" "$@"\n`, {mode: 0o755});
for (const name of ['assent-agent', 'assentctl']) symlinkSync(resolve(programs, name), join(wrappers, name));

const quickstart = spawn(resolve(programs, 'assent-quickstart'),
  ['--seconds', '1', '--concurrency', '1', '--no-faults', '--keep', '--programs', wrappers], {
    env: Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith('ASSENT_'))),
    stdio: ['ignore', 'pipe', 'inherit'],
  });
const stopped = once(quickstart, 'exit');
try {
  let output = '';
  for await (const line of createInterface(quickstart.stdout)) {
    output += `${line}\n`;
    if (line.startsWith('quickstart: ')) break;
  }
  quickstart.stdout.resume();
  const find = (pattern) => pattern.exec(output)?.[1] ?? assert.fail(`${pattern} is not in: ${output}`);
  const child = spawn(command, args, {stdio: 'inherit', env: {
    ...process.env,
    COORDINATORS: find(/coordinators .*--endpoint (\S+) status/),
    POSTGRESQL_AGENT: find(/(\S+) \(PostgreSQL, resource/),
    MARIADB_AGENT: find(/(\S+) \(MariaDB, resource/),
    POSTGRESQL_URL: find(/(postgresql:\/\/\S+)/),
    MARIADB_URL: `mysql://root@127.0.0.1:${find(/mariadb .*-P (\d+)/)}/bank`,
    PROGRAMS: resolve(programs),
    QUICKSTART_PID: String(quickstart.pid),
  }});
  process.on('SIGTERM', () => child.kill());
  process.exitCode = (await once(child, 'exit'))[0] ?? 1;
} finally {
  quickstart.kill('SIGINT');
  await stopped;
  rmSync(wrappers, {recursive: true});
}

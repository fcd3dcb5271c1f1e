// A coordinator and an agent that a test may kill. They are another cluster on the databases of with-cluster.
import {execFileSync, spawn} from 'node:child_process';
import {randomUUID} from 'node:crypto';
import {once} from 'node:events';
import {mkdirSync, mkdtempSync, rmSync, writeFileSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {unreachable} from '../servers.mjs';
import {Client, MARIADB_URL, OPTIONS, POSTGRESQL_URL, waitUntil} from './fixture.mjs';

const env = {PATH: process.env.PATH};  // A server would take ASSENT_ variables for options.
const PROFILE = JSON.parse(process.env.TIMEOUT_PROFILE);

/** @type {(settings: object) => string} */
export const toml = (settings) =>
  Object.entries(settings).map(([key, value]) => `${key} = ${JSON.stringify(value)}\n`).join('');

/** @type {(url: string, settings: object) => string} */
export function resource(url, settings) {
  const {hostname: host, port, username: user, pathname} = new URL(url);
  return `[[resource]]\n${toml({...settings, host, port: Number(port), user, database: pathname.slice(1)})}`;
}

/** @type {(program: string, config: string) => {start: () => void, kill: () => Promise<void>, remove: () => void}} */
export function server(program, config) {
  const directory = mkdtempSync(`${tmpdir()}/assent-node-`);
  const command = [`${process.env.PROGRAMS}/${program}`, '--config', `${directory}/config.toml`];
  mkdirSync(`${directory}/data`);
  const defaults = Object.entries({data_dir: `${directory}/data`, log_level: 'error', ...PROFILE[program]})
    .filter(([key]) => !new RegExp(`^${key} =`, 'm').test(config));
  writeFileSync(command[2], toml(Object.fromEntries(defaults)) + config);
  if (program === 'assentd') execFileSync(command[0], [...command.slice(1), '--bootstrap'], {env});
  let child, exited;
  return {
    start() {
      child = spawn('setpriv', ['--pdeathsig', 'KILL', ...command], {env, stdio: ['ignore', 'inherit', 1]});
      exited = once(child, 'exit');
    },
    async kill() {
      child.kill('SIGKILL');
      await exited;
    },
    remove: () => rmSync(directory, {recursive: true}),
  };
}

/** Starts both for one test, with a client.
 * @type {(t: any, clientOptions?: object, coordinatorSettings?: object, postgresUrl?: string) => Promise<any>} */
export async function deploy(t, clientOptions = {}, coordinatorSettings = {}, postgresUrl = POSTGRESQL_URL) {
  const ports = await Promise.all([1, 2, 3].map(unreachable));  // A server can still bind them.
  const [listen, page, agentListen] = ports.map(({endpoint}) => endpoint);
  const leader = server('assentd',
    toml({cluster: `c${randomUUID().slice(0, 8)}`, listen, http_listen: page, ...coordinatorSettings}));
  const agent = server('assent-agent',
    toml({agent_id: 'agent', listen: agentListen, http_listen: '', coordinators: [listen]}) +
    resource(postgresUrl, {name: 'bank_pg', kind: 'postgresql'}) +
    resource(MARIADB_URL, {name: 'bank_my', kind: 'mysql', identity: 'node'}));
  const client = new Client({...OPTIONS, coordinators: listen, agents: agentListen, ...clientOptions});
  t.after(async () => {
    t.mock.reset();  // Closing needs the real clock.
    await client.close();
    for (const one of [agent, leader]) await one.kill().then(one.remove);
    for (const port of ports) port.close();
  });
  /** The sum of the series that begin with `prefix`. */
  const metric = async (prefix) => {
    const text = await fetch(`http://${page}/metrics`, {headers: {connection: 'close'}}).then((one) => one.text());
    return text.split('\n').filter((line) => line.startsWith(prefix))
      .reduce((sum, line) => sum + Number(line.split(' ').at(-1)), 0);
  };
  const serves = (count) => waitUntil(async () => await metric('assent_resource_agents').catch(() => -1) === count);
  leader.start();
  await serves(0);
  agent.start();
  await serves(2);
  return {
    client, metric, endpoints: [listen, agentListen],
    stopAgent: () => agent.kill().then(() => serves(0)),
    startAgent: () => agent.start() ?? serves(2),
    restartLeader: () => leader.kill().then(leader.start).then(() => serves(2)),
  };
}

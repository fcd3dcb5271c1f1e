// A client whose TLS files are replaced while it runs.
import assert from 'node:assert/strict';
import {execFileSync} from 'node:child_process';
import {randomUUID} from 'node:crypto';
import {cpSync, mkdtempSync, readFileSync, renameSync, rmSync, symlinkSync, writeFileSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {DirectConnection} from '../../../../clients/node/dist/transport/direct/connection.js';
import {KIND} from '../../../../clients/node/dist/transport/direct/frames.js';
import {TlsFiles} from '../../../../clients/node/dist/transport/tls-files.js';
import {unreachable} from '../servers.mjs';
import {resource, server, toml} from './deployment.mjs';
import {assertKept, Client, ignore, insert, OPTIONS, POSTGRESQL_URL, test, waitUntil} from './fixture.mjs';

/** Returns the directory of two authorities, `old` and `new`, and `point(link, target)`, which swaps a link there. */
function authorities() {
  const root = mkdtempSync(`${tmpdir()}/assent-certs-`);
  const host = ['--host', '127.0.0.1'];
  const commands = [['init'], ['node', 'node', ...host], ['agent', 'agent', ...host], ['service', 'shop']];
  for (const name of ['old', 'new']) {
    for (const [verb, ...rest] of commands) {
      execFileSync(`${process.env.PROGRAMS}/assentctl`, ['certs', verb, `${root}/${name}`, ...rest], {env: {}});
    }
  }
  const point = (link, target) => {
    symlinkSync(target, `${root}/next`);
    renameSync(`${root}/next`, `${root}/${link}`);
  };
  for (const link of ['servers', 'client']) point(link, 'old');
  return {root, point};
}

function fromEnvironment(options, {caFile, certFile, keyFile}) {
  const {env} = process;
  process.env = {...env, ASSENT_COORDINATORS: options.coordinators, ASSENT_TLS_CA_FILE: caFile,
    ASSENT_TLS_CERT_FILE: certFile, ASSENT_TLS_KEY_FILE: keyFile};
  try {
    return new Client({...options, coordinators: undefined});
  } finally {
    process.env = env;
  }
}

test('a client uses replaced TLS files for new connections, and ignores half-replaced ones', async (t) => {
  const {root, point} = authorities();
  const ports = await Promise.all([1, 2].map(unreachable));
  const [listen, agentListen] = ports.map(({endpoint}) => endpoint);
  const secured = (name) => ({http_listen: '', tls_ca_file: `${root}/servers/ca.pem`,
    tls_cert_file: `${root}/servers/${name}.pem`, tls_key_file: `${root}/servers/${name}.key`});
  const servers = [
    server('assentd', toml({cluster: `c${randomUUID().slice(0, 8)}`, listen, ...secured('node')})),
    server('assent-agent', toml({agent_id: 'agent', listen: agentListen, coordinators: [listen], ...secured('agent')}) +
      resource(POSTGRESQL_URL, {name: 'bank_pg', kind: 'postgresql'})),
  ];
  for (const one of servers) one.start();
  const files = `${root}/client`;
  const tls = {caFile: `${files}/ca.pem`, certFile: `${files}/shop.pem`, keyFile: `${files}/shop.key`};
  const options = {...OPTIONS, coordinators: listen, agents: agentListen};
  const clients = [new Client({...options, tls}), fromEnvironment(options, tls)];
  t.after(async () => {
    await Promise.all(clients.map((client) => client.close()));
    for (const one of servers) await one.kill().then(one.remove);
    for (const port of ports) port.close();
    rmSync(root, {recursive: true});
  });
  const warnings = t.mock.method(process, 'emitWarning', ignore).mock;
  const ofFiles = () => warnings.calls.map(({arguments: [text]}) => text).filter((text) => /previous cert/.test(text));
  const restart = async () => { for (const one of servers) await one.kill().then(one.start); };
  let rows = 0;
  const commit = async () => {
    for (const client of clients) {
      const id = ++rows;
      await client.run({retryForMs: 60_000}, (tx) => tx.execute('bank_pg', insert(id)));
    }
  };
  await commit();

  cpSync(`${root}/old`, `${root}/half`, {recursive: true});
  cpSync(`${root}/new/shop.pem`, `${root}/half/shop.pem`);
  point('client', 'half');
  await restart().then(commit);
  assert.deepEqual(ofFiles().map((text) => /shop\.key.*not the key of.*shop\.pem/.test(text)), [true, true]);

  await clients[0].transaction(async (tx) => {
    await tx.execute('bank_pg', insert(++rows));
    point('client', 'new');
    await tx.execute('bank_pg', insert(++rows));
  });
  point('servers', 'new');
  await restart().then(commit);
  const direct = t.mock.method(DirectConnection.prototype, 'call').mock;
  await waitUntil(() => clients[0].transaction({attempts: 3}, ignore).then(() =>
    direct.calls.some((call) => call.this.socket.encrypted && call.arguments[0] === KIND.message)));
  await assertKept('bank_pg', [1, 2, 3, 4, 5, 6, 7, 8]);
  assert.equal(ofFiles().length, 2);
});

test('an empty, missing or incomplete TLS file keeps the last usable set, with one warning', async (t) => {
  const {root} = authorities();
  t.after(() => rmSync(root, {recursive: true}));
  const {mock} = t.mock.method(process, 'emitWarning', ignore);
  const names = ['ca.pem', 'shop.pem', 'shop.key'];
  const {read} = new TlsFiles(...names.map((name) => [name, `${root}/old/${name}`]));
  const first = read();
  for (const name of names) {
    const path = `${root}/old/${name}`;
    const pem = readFileSync(path, 'utf8');
    for (const content of ['', undefined, pem + pem.slice(0, 99)]) {
      mock.resetCalls();
      if (content === undefined) rmSync(path);
      else writeFileSync(path, content);
      assert.deepEqual([read(), read()], [first, first]);
      assert.deepEqual(mock.calls.map(({arguments: [text]}) => text.includes(path)), [true]);
    }
    writeFileSync(path, pem);
  }
  cpSync(`${root}/new`, `${root}/old`, {recursive: true});
  assert.deepEqual(Object.values(read()), names.map((name) => readFileSync(`${root}/new/${name}`)));
});

// TLS to an IP address, on all three kinds of connection to a coordinator.
import assert from 'node:assert/strict';
import {execFileSync} from 'node:child_process';
import {mkdtempSync, readFileSync, rmSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {DirectConnection} from '../../../../clients/node/dist/transport/direct/connection.js';
import {KIND} from '../../../../clients/node/dist/transport/direct/frames.js';
import {unreachable} from '../servers.mjs';
import {server, toml} from './deployment.mjs';
import {Client, ignore, OPTIONS, test, waitUntil} from './fixture.mjs';

test('TLS to an IP address verifies that address, and causes no warning', async (t) => {
  const certs = mkdtempSync(`${tmpdir()}/assent-certs-`);
  for (const [verb, ...rest] of [['init'], ['node', 'node', '--host', '127.0.0.1'], ['service', 'shop']]) {
    execFileSync(`${process.env.PROGRAMS}/assentctl`, ['certs', verb, certs, ...rest], {env: {}});
  }
  const port = await unreachable();
  const leader = server('assentd', toml({cluster: 'secure', listen: port.endpoint, http_listen: '',
    tls_ca_file: `${certs}/ca.pem`, tls_cert_file: `${certs}/node.pem`, tls_key_file: `${certs}/node.key`}));
  leader.start();
  const [ca, cert, key] = ['ca.pem', 'shop.pem', 'shop.key'].map((name) => readFileSync(`${certs}/${name}`));
  const options = {...OPTIONS, coordinators: port.endpoint, tls: {ca, cert, key}};
  const client = new Client(options);
  const misled = new Client({...options, beginForMs: 0, tls: {...options.tls, servername: '127.0.0.2'}});
  t.after(async () => {
    await Promise.all([client.close(), misled.close()]).then(leader.kill).then(leader.remove).then(port.close);
    rmSync(certs, {recursive: true});
  });
  const warnings = t.mock.method(process, 'emitWarning', ignore).mock;
  const direct = t.mock.method(DirectConnection.prototype, 'call').mock;
  await waitUntil(() => client.transaction({attempts: 3}, ignore).then(() =>
    direct.calls.some((call) => call.this.socket.encrypted && call.arguments[0] === KIND.message)));
  await waitUntil(() => misled.transaction(assert.fail).catch(({message}) => /does not match/.test(message)));
  assert.deepEqual(warnings.calls.map((call) => call.arguments), []);
});

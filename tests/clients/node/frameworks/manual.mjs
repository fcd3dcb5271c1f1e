// The examples of docs/guides/node.md that node_package_test.cc does not run, and the types, in a project of their own.
import assert from 'node:assert/strict';
import {execFile, spawn} from 'node:child_process';
import {once} from 'node:events';
import {cpSync, mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync} from 'node:fs';
import {createRequire} from 'node:module';
import {createServer} from 'node:net';
import {tmpdir} from 'node:os';
import {resolve} from 'node:path';
import {fileURLToPath} from 'node:url';
import {promisify} from 'node:util';
import {assertKept, awaitSnapshots, observe, OPTIONS, test} from '../system/fixture.mjs';

const here = (path) => fileURLToPath(new URL(path, import.meta.url));
const MODULES = resolve(createRequire(import.meta.url).resolve('typescript/package.json'), '../..');
const EXAMPLES = readFileSync(here('../../../../docs/guides/node.md'), 'utf8').match(/(?<=```js\n).*?(?=```)/gs);

function project(t) {
  const parent = mkdtempSync(`${tmpdir()}/assent-manual-`);
  t.after(() => rmSync(parent, {recursive: true}));
  const cwd = `${parent}/project`;
  cpSync(here('../project'), cwd, {recursive: true});
  mkdirSync(`${cwd}/node_modules`);
  symlinkSync(MODULES, `${parent}/node_modules`);
  symlinkSync(here('../../../../clients/node'), `${cwd}/node_modules/assent`);
  const example = (text) => {
    const index = EXAMPLES.findIndex((one) => one.includes(text));
    writeFileSync(`${cwd}/example${index}.mjs`, EXAMPLES[index]);
    return ['page.mjs', `./example${index}.mjs`];
  };
  const node = (args, env) => promisify(execFile)(process.execPath, args, {cwd, env: {...process.env, ...env}});
  return {cwd, example, node};
}

async function assertCredits(run) {
  const balance = async () =>
    Number((await observe('bank_my', 'SELECT balance FROM accounts WHERE id = 2'))[0].balance);
  const before = await balance();
  await run();
  await assertKept('bank_my', []);
  assert.equal(await balance(), before + 50);
}

for (const text of ['new Sequelize', 'new Kysely', 'client.lock', 'client.batch', 'client.snapshot']) {
  test(`the manual's example with ${text}`, async (t) => {
    await awaitSnapshots();
    const {example, node} = project(t);
    return assertCredits(() => node(example(text)));
  });
}

test('examples/node/scope.mjs', async (t) => {
  const {cwd, node} = project(t);
  cpSync(here('../../../../examples/node/scope.mjs'), `${cwd}/scope.mjs`);
  const env = {ASSENT_COORDINATORS: OPTIONS.coordinators.join(), ASSENT_AGENTS: Object.values(OPTIONS.agents).join()};
  await assertCredits(async () => {
    await assert.rejects(node(['scope.mjs', '--to', '999999'], env), {code: 1, stderr: /999999 does not exist/});
    assert.equal((await node(['scope.mjs'], env)).stdout, 'COMMITTED\n');
  });
});

test("the manual's Express service", async (t) => {
  const {cwd, example, node} = project(t);
  const probe = createServer().listen(0, '127.0.0.1');
  await once(probe, 'listening');
  const {port} = probe.address();
  await once(probe.close(), 'close');
  const service = spawn(process.execPath, example('express()'),
    {cwd, env: {...process.env, PORT: port}, stdio: ['ignore', 'pipe', 'inherit']});
  t.after(() => service.kill());
  await once(service.stdout, 'data');
  await assertCredits(() => node(example('fetch('), {STOCK_SERVICE: `http://127.0.0.1:${port}`}));
});

test('the types fit the frameworks, in CommonJS and in ES modules', async (t) => {
  const {cwd, node} = project(t);
  const files = ['frameworks.cts', 'frameworks.mts'];
  for (const file of files) cpSync(here('types.ts'), `${cwd}/${file}`);
  await assert.doesNotReject(node([`${MODULES}/.bin/tsc`, '--strict',
    '--skipLibCheck', '--noEmit', '--target', 'esnext', '--module', 'nodenext', 'types.ts', ...files])
    .catch(({stdout}) => assert.fail(stdout)));
});

// Prisma clients for the table `items`. They are generated once, which needs no engine binary and no network.
import {execFileSync} from 'node:child_process';
import {mkdtempSync, rmSync, symlinkSync, writeFileSync} from 'node:fs';
import {createRequire} from 'node:module';
import {tmpdir} from 'node:os';
import {resolve} from 'node:path';
import {PrismaMariaDb} from '@prisma/adapter-mariadb';
import {PrismaPg} from '@prisma/adapter-pg';
import mariadb from 'mariadb';
import pg from 'pg';

const require = createRequire(import.meta.url);
const MODULES = resolve(require.resolve('prisma/package.json'), '../..');
const cwd = mkdtempSync(`${tmpdir()}/assent-prisma-`);
process.on('exit', () => rmSync(cwd, {recursive: true}));
symlinkSync(MODULES, `${cwd}/node_modules`);

function generate(provider) {
  const model = (name) => `model ${name} {\nid Int @id\nn Int\n}\n`;
  writeFileSync(`${cwd}/${provider}.prisma`,
    `generator client {\nprovider = "prisma-client-js"\noutput = "./${provider}"\n}\n` +
    `datasource db {\nprovider = "${provider}"\n}\n${model('items')}${model('others')}`);
  execFileSync(process.execPath,
    [`${MODULES}/prisma/build/index.js`, 'generate', '--no-hints', '--schema', `${provider}.prisma`],
    {cwd, env: {...process.env, CHECKPOINT_DISABLE: '1', PRISMA_SCHEMA_ENGINE_BINARY: '/bin/true'}});
  return `${cwd}/${provider}`;
}

/** The directories of the generated clients. */
export const [POSTGRESQL_CLIENT, MYSQL_CLIENT] = ['postgresql', 'mysql'].map(generate);

/** @type {(postgres: boolean, url?: string, size?: number) => any} */
export function withPrisma(postgres, url = process.env[postgres ? 'POSTGRESQL_URL' : 'MARIADB_URL'], size = 2) {
  const pool = postgres ? new pg.Pool({connectionString: url, max: size}) :
    mariadb.createPool(`${url.replace('mysql:', 'mariadb:')}?connectionLimit=${size}` +
      '&acquireTimeout=60000&connectTimeout=60000&pingTimeout=60000');
  const {PrismaClient} = require(postgres ? POSTGRESQL_CLIENT : MYSQL_CLIENT);
  const db = new PrismaClient({adapter: new (postgres ? PrismaPg : PrismaMariaDb)(pool),
    transactionOptions: {maxWait: 60_000, timeout: 60_000}});
  return {
    source: pool, db, close: () => db.$disconnect().then(() => pool.end()),
    add: async (id, local = db) => local.items.create({data: {id, n: 0}}),
    get: async (local = db) => (await local.items.findFirst()).n,
    set: (n, local = db) => local.items.updateMany({data: {n}}),
    transaction: (work) => db.$transaction(work),
  };
}

// The client of the programs in this directory. It takes its addresses from the environment.
import {readFileSync} from 'node:fs';
import {Client} from 'assent';

const {COORDINATORS, POSTGRESQL_AGENT, MARIADB_AGENT, STOCK_SERVICE, TLS} = process.env;
const pem = (name) => readFileSync(`${TLS}/${name}.pem`);

/** Detects a hang; asserts no latency. */
export const HANG_TIMEOUT_MS = 60_000;

export const client = new Client({
  coordinators: COORDINATORS.split(','),
  agents: {bank_pg: POSTGRESQL_AGENT, bank_my: MARIADB_AGENT},
  beginForMs: HANG_TIMEOUT_MS, commitForMs: HANG_TIMEOUT_MS, executeForMs: HANG_TIMEOUT_MS,
  promoteForMs: HANG_TIMEOUT_MS, safeguards: true, propagateTo: STOCK_SERVICE && [new URL(STOCK_SERVICE).host],
  tls: TLS ? {ca: pem('ca'), cert: pem('client'), key: readFileSync(`${TLS}/client.key`)} : undefined,
});

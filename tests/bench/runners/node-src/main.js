// Serves the HTTP protocol of tests/bench/transfer-src/runner.h. ../node passes the arguments.
const {createServer} = require('node:http');
const {amountOf, Ledger} = require('./ledger.js');
const {MODES} = require('./modes.js');

const IDS_PER_WORKER = 2 ** 32;  // As kIdsPerWorker in tests/bench/transfer-src/crew.h.

const [, port, mode, coordinators, ...databases] = process.argv.slice(2);
if (!Object.hasOwn(MODES, mode)) throw new Error(`the mode is ${mode}: pass one of ${Object.keys(MODES).join(', ')}`);
const openCrew = MODES[mode](databases.map((argument) => new Ledger(argument, databases.length - 1)), coordinators);

/** @type {import('./modes.js').Crew} */
let crew;
let workers = 0;

/** Returns one worker's line of the response.
 * @type {(account: number, measureFrom: number, end: number) => Promise<string>} */
async function transferUntil(account, measureFrom, end) {
  const micros = [];
  for (let committed = 0, toMariadb = 0; ; ++committed) {
    const begun = performance.now();
    if (begun >= end) return `${[committed, toMariadb, ...micros].join(' ')}\n`;
    const id = account * IDS_PER_WORKER + committed;
    await crew.transfer(id, account);
    const now = performance.now();
    toMariadb += amountOf(id);
    if (now >= measureFrom && now < end) micros.push(Math.round(1000 * (now - begun)));
  }
}

/** @type {(url: URL) => Promise<string>} */
async function answer({pathname, searchParams}) {
  const number = (name) => Number(searchParams.get(name));
  if (pathname === '/open') crew = await openCrew(workers = number('workers'));
  if (pathname !== '/work') return '';
  const measureFrom = performance.now() + number('warmup_ms');
  const lines = Array.from({length: workers},
    (_, account) => transferUntil(account, measureFrom, measureFrom + number('length_ms')));
  await Promise.allSettled(lines);
  await crew.close();
  return (await Promise.all(lines)).join('');
}

createServer((request, response) => {
  answer(new URL(request.url, 'http://localhost'))
    .then((text) => response.end(text), (error) => response.writeHead(500).end(String(error.stack)));
}).listen(Number(port), '127.0.0.1');

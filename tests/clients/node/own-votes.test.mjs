// When a session presents its evidence, reads a position, and votes for itself.
import assert from 'node:assert/strict';
import {EventEmitter} from 'node:events';
import {test} from 'node:test';
import {Client} from '../../../clients/node/dist/index.mjs';
import {coordinator} from './servers.mjs';
import './timeouts.mjs';

const EVIDENCE = 'xid={} db=1';
const POSITION = 'a:1-5,\nb:1 2';
const STATEMENTS = {
  postgresql: {prepare: ['CHECK', 'PREPARE'], prepareTells: true, onePhaseCheck: 'CHECK', onePhaseCommit: 'ALONE'},
  mariadb: {prepare: ['PREPARE'], steps: {prepareUnmarked: ['UNMARKED']}},
  mysql: {prepare: ['END', 'PRIMARY', 'PREPARE']},
};
const fail = () => { throw new Error('failed'); };

/**
 * A session that an agent has verified, in a database that needs positions. `script` overrides the value of a
 * statement; `script.position = ''` omits that step. `run` returns the data that one transaction has sent.
 * @type {(t: any, kind: string, driver?: object) => Promise<any>}
 */
async function verifiedSession(t, kind, driver = {connection: new EventEmitter()}) {
  const now = performance.now();
  t.mock.method(performance, 'now', () => now);  // Transactions begun ahead do not expire.
  const script = {cluster: 'c', position: 'POSITION'};
  const [trips, registered] = [[], new Map()];
  let mark;
  const begin = ({branches: [{appHeld}], onePhase}) => {
    const gtrid = `${script.cluster}.i.0000.${registered.size}`;
    registered.set(gtrid, appHeld);
    const position = appHeld.positions && appHeld.evidence ? script.position : '';
    const steps = {...STATEMENTS[kind].steps, commit: ['COMMIT'], rollback: ['UNDO'], position};
    const statements = {...STATEMENTS[kind], abandon: ['ROLLBACK'], begin: ['BEGIN'], mark: `MARK ${appHeld.mark}`};
    return {gtrid, remainingMs: 60_000, onePhase,
      branches: [{gid: `assent:${gtrid}:db`, kind, statements: {...statements, steps}}]};
  };
  const leader = await coordinator({
    Begin: begin,
    Commit: ({gtrid, next, tickets}) => ({outcome: 'OUTCOME_COMMITTED', next: next && begin(next),
      pending: [{gid: `assent:${gtrid}:db`, laterEvidence: tickets.length ? '' : EVIDENCE}]}),
  });
  const rowsOf = (sql) => {
    if (sql.startsWith('MARK ')) mark = sql.slice(5);
    return [{value: script[sql] ? script[sql](mark) : `${mark} ${sql === 'POSITION' ? POSITION : 7}`}];
  };
  const db = Object.assign(new EventEmitter(), kind === 'postgresql' ? {
    ...driver, readyForQuery: true, getTransactionStatus: () => 'I', end: fail,
    query: async (text) => trips.push(text) && text.split('; ').map((sql) => ({rows: rowsOf(sql)})),
  } : {threadId: 1, destroy: fail, query: async (sql) => trips.push(sql) && rowsOf(sql)});
  const client = new Client({coordinators: leader.endpoint});
  t.after(() => client.close().then(leader.close));
  const run = async (options) => {
    trips.length = leader.calls.length = 0;
    await client.transaction({connections: {db}, ...options}, () => 0);
    const [{gtrid, tickets: [ticket]}] = leader.asked('Commit');
    return {...registered.get(gtrid), ticket, trips: [...trips], begins: leader.asked('Begin').length};
  };
  const first = await run();
  assert.deepEqual([first.evidence, first.ticket], ['', undefined]);
  return {db, run, script, mark: first.mark};
}

for (const [kind, prepare] of Object.entries({
  postgresql: ['CHECK; PREPARE; POSITION'], mariadb: ['PREPARE', 'POSITION'],
  mysql: ['END', 'PRIMARY', 'PREPARE', 'POSITION'],
})) {
  test(`${kind}: a verified session votes with its position, also when begun ahead`, async (t) => {
    const {run} = await verifiedSession(t, kind);
    for (const expectedBegins of [1, 0, 0]) {
      const {begins, evidence, ticket, trips} = await run();
      assert.deepEqual([begins, evidence, ticket.position, trips],
        [expectedBegins, EVIDENCE, POSITION, ['BEGIN', ...prepare, 'COMMIT']]);
    }
  });

  for (const [name, value, keepsMark] of [
    ['another mark', () => 'other 5', false], ['NULL', () => null, false], ['no token', (mark) => `${mark} `, true],
    ...kind === 'postgresql' ? [] : [['an error', fail, true]],
  ]) {
    test(`${kind}: the agent votes if the position is ${name}`, async (t) => {
      const {mark, run, script} = await verifiedSession(t, kind);
      script.POSITION = value;
      assert.equal((await run()).ticket, undefined);
      delete script.POSITION;
      const next = await run();
      assert.deepEqual([next.mark === mark, next.evidence, next.ticket?.position],
        keepsMark ? [true, EVIDENCE, POSITION] : [false, '', undefined]);
    });
  }

  test(`${kind}: without that step, a session votes only if PREPARE has checked its mark`, async (t) => {
    const {run, script} = await verifiedSession(t, kind);
    script.position = '';
    assert.equal((await run()).ticket?.position, kind === 'mysql' ? undefined : '');
  });
}

test('an error after PREPARE in its text drops the evidence, and aborts only once', async (t) => {
  const {run, script} = await verifiedSession(t, 'postgresql');
  script.POSITION = fail;
  await assert.rejects(run());
  const {evidence, ticket} = await run();
  assert.deepEqual([evidence, ticket], ['', undefined]);
});

test('only consecutive losses of the mark end the own votes', async (t) => {
  const {run, script} = await verifiedSession(t, 'mysql');
  for (let loss = 0; loss < 5; ++loss) {
    script.POSITION = () => 'other 5';
    assert.equal((await run()).ticket, undefined);
    delete script.POSITION;
    await run();
    assert.equal((await run()).ticket.position, POSITION);
  }
});

test('a notice during PREPARE prevents that vote only, and reaches the application', async (t) => {
  const {db, run, script} = await verifiedSession(t, 'postgresql');
  const notices = [];
  db.on('notice', (notice) => notices.push(notice));
  script.PREPARE = () => db.emit('notice', 'any text');
  assert.equal((await run()).ticket, undefined);
  delete script.PREPARE;
  assert.equal((await run()).ticket.position, POSITION);
  assert.deepEqual([notices, db.listenerCount('notice')], [['any text'], 1]);
});

test('a driver that hides notices presents its evidence, but asks for no position', async (t) => {
  const {run} = await verifiedSession(t, 'postgresql', {native: {}});
  const {evidence, positions} = await run();
  assert.deepEqual([evidence, positions], [EVIDENCE, false]);
});

test('an empty token drops the evidence and keeps the mark', async (t) => {
  const {mark, run, script} = await verifiedSession(t, 'postgresql');
  script.CHECK = () => `${mark} `;
  for (const evidence of [EVIDENCE, '', '', '']) {
    const sent = await run();
    assert.deepEqual([sent.mark, sent.evidence, sent.ticket], [mark, evidence, undefined]);
  }
});

test('a branch that needs a position takes two phases', async (t) => {
  const {run} = await verifiedSession(t, 'postgresql');
  assert.deepEqual((await run({onePhase: true})).trips, ['BEGIN', 'CHECK; PREPARE; POSITION', 'COMMIT']);
});

test('evidence counts only in the cluster that has given it', async (t) => {
  const {run, script} = await verifiedSession(t, 'postgresql');
  script.cluster = 'other';
  assert.equal((await run()).ticket, undefined);
});

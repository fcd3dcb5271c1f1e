// How the client asks for SQL templates, and expands them.
import assert from 'node:assert/strict';
import {test} from 'node:test';
import {Templates} from '../../../clients/node/dist/branch/templates.js';
import {Client} from '../../../clients/node/dist/index.mjs';
import {coordinator} from './servers.mjs';
import './timeouts.mjs';

const TEMPLATE = {
  begin: ['BEGIN \x01\x08'], prepare: ['PREPARE \x01 \x01'], abandon: ['ROLLBACK'], steps: {commit: ['COMMIT \x01']},
};
const idOf = (number) => Buffer.alloc(8, number);
const valuesOf = (gtrid) => [gtrid, '', '', '', '', '', '', '$&\x01'];
const sqlOf = (gtrid) => [`BEGIN ${gtrid}$&\x01`, `PREPARE ${gtrid} ${gtrid}`, `COMMIT ${gtrid}`];

/** `script.branch` replaces fields of each registered branch. */
async function house(t) {
  const now = performance.now();
  t.mock.method(performance, 'now', () => now);  // Transactions begun ahead do not expire.
  const [script, log, sent] = [{}, [], []];
  let count = 0;
  const register = (gtrid, {resource, appHeld: {templates, knownTemplates}}) => {
    assert(templates);
    const statements = knownTemplates.includes(idOf(1)) ? undefined : TEMPLATE;
    sent.push(statements !== undefined);
    return {gid: gtrid, resource, kind: 'postgresql', templateId: idOf(1), values: valuesOf(gtrid), statements,
      ...script.branch};
  };
  const begin = ({branches}) => {
    const gtrid = `g${++count}`;
    return {gtrid, remainingMs: 60_000, branches: branches.map((one) => register(gtrid, one))};
  };
  const leader = await coordinator({
    Begin: begin, AddBranch: ({gtrid, branch}) => ({branch: register(gtrid, branch)}),
    Commit: ({next}) => ({outcome: 'OUTCOME_COMMITTED', next: next && begin(next)}),
  });
  const pg = {
    readyForQuery: true, getTransactionStatus: () => 'I', end: () => log.push('closed'),
    query: async (sql) => (sql.includes('pg_backend_pid') || log.push(sql)) && {rows: [{id: 1}]},
  };
  const client = new Client({coordinators: leader.endpoint});
  t.after(() => client.close().then(leader.close));
  return {
    leader, log, script, sent,
    atBegin: () => client.transaction({connections: {pg}}, ({gtrid}) => gtrid),
    later: () => client.transaction({clientKey: 'k'}, (tx) => tx.enlist('pg', pg).then(() => tx.gtrid)),
  };
}

test('one template serves Begin, Commit.next and AddBranch', async (t) => {
  const {atBegin, later, leader, log, sent} = await house(t);
  for (const run of [atBegin, atBegin, atBegin, later]) {
    const gtrid = await run();
    assert.deepEqual(log.splice(0), sqlOf(gtrid));
  }
  assert.deepEqual([sent, leader.asked('Begin').length], [[true, false, false, false, false], 3]);
});

for (const [name, branch] of Object.entries({
  'an unknown template': {templateId: idOf(2), statements: undefined}, 'a template with too few values': {values: ['']},
})) {
  test(`${name} fails its transaction before any SQL`, async (t) => {
    const {atBegin, later, log, script} = await house(t);
    script.branch = branch;
    for (const run of [atBegin, later]) await assert.rejects(run(), /no usable SQL for pg/);
    assert.deepEqual(log, []);
  });

  test(`${name} in Commit.next costs only a Begin`, async (t) => {
    const {atBegin, leader, log, script} = await house(t);
    await atBegin().then(atBegin);
    script.branch = branch;
    await atBegin();
    delete script.branch;
    const gtrid = await atBegin();
    assert.deepEqual([log.slice(-3), leader.asked('Begin').length], [sqlOf(gtrid), 3]);
  });
}

test('a resource keeps 16 templates, and a pending request keeps those that it has named', () => {
  const templates = new Templates();
  const expand = (offer, number, statements) =>
    offer.expand({resource: 'pg', templateId: idOf(number), values: valuesOf('g'), statements}).statements;
  expand(templates.offer, 0, TEMPLATE);
  const pending = templates.offer;
  const newer = Array.from({length: 16}, (_, index) => index + 1);
  for (const number of newer) expand(templates.offer, number, TEMPLATE);
  assert.deepEqual(templates.offer.addTo({}, 'pg').knownTemplates, Buffer.concat(newer.map(idOf)));
  assert.equal(templates.offer.addTo({}, 'my').knownTemplates, undefined);
  assert.deepEqual(expand(pending, 0).steps.commit, ['COMMIT g']);
  assert.throws(() => expand(templates.offer, 0), /no usable SQL/);
});

// Connections and pools of pg and mysql2 in a transaction, on real databases.
import assert from 'node:assert/strict';
import {PassThrough} from 'node:stream';
import {promisify} from 'node:util';
import mysql from 'mysql2/promise';
import pg from 'pg';
import {ABORTED, assertKept, client, fail, gate, ignore, insert, MARIADB_URL, observe, outside, POSTGRESQL_URL,
  RESOURCES, rowsOf, test, waitUntil} from './fixture.mjs';

async function open(t, resource, pooled, size = 1) {
  const my = {uri: MARIADB_URL, multipleStatements: true, connectionLimit: size};
  const db = resource === 'bank_my' ? await (pooled ? mysql.createPool(my) : mysql.createConnection(my)) :
    new (pooled ? pg.Pool : pg.Client)({connectionString: POSTGRESQL_URL, max: size});
  if (db instanceof pg.Client) await db.connect();
  t.after(() => db.end());
  const run = (work, options) =>
    client.transaction({connections: {[resource]: db}, ...options}, (tx) => work(tx.connections[resource], tx));
  return {db, run};
}

const script = (...statements) => async (connection) => {
  for (const sql of statements) await connection.query(sql).catch(ignore);
};
const checkOut = (pool) => pool.getConnection?.() ?? pool.connect();

/** Ends the session during a statement. MySQL reports only a cancelled statement to a session that kills itself. */
async function kill(db, postgres) {
  if (postgres) return script('SELECT pg_terminate_backend(pg_backend_pid())')(db);
  if (!process.env.ASSENT_TEST_MYSQL) return script('KILL CONNECTION_ID()')(db);
  const sql = 'UPDATE items SET n = SLEEP(60)';
  const running = script(sql)(db);
  const sessions = () => observe('bank_my', `SELECT ID FROM information_schema.processlist WHERE info = '${sql}'`);
  await waitUntil(async () => (await sessions()).length);
  await observe('bank_my', `KILL ${(await sessions())[0].ID}`);
  return running;
}

for (const resource of RESOURCES) for (const pooled of [true, false]) {
  const scenario = (name, body) => test(`${resource} ${pooled ? 'pool' : 'connection'}: ${name}`,
    async (t) => body(await open(t, resource, pooled)));

  scenario('local transactions become savepoints', async ({run}) => {
    await assert.rejects(run((c) => script('BEGIN', insert(9), 'COMMIT')(c).then(fail)), /mine/);
    await run(script('START TRANSACTION', insert(1), 'COMMIT', 'BEGIN', insert(2), insert(1), 'ROLLBACK',
      'SAVEPOINT a', insert(1), 'ROLLBACK TO SAVEPOINT a', insert(3)));
    await assertKept(resource, [1, 3]);
  });

  scenario('unmatched transaction control and swallowed errors prevent the commit', async ({run}) => {
    for (const statements of [['COMMIT'], ['ROLLBACK', 'BEGIN'], ['/* a */ end'], ['COMMIT AND CHAIN'], ['BEGIN'],
      ['SELECT 1; COMMIT'], ["PREPARE TRANSACTION 'a'"], [insert(1)], [insert(1), 'BEGIN', 'ROLLBACK'],
      [insert(1), 'SAVEPOINT a', 'ROLLBACK TO a'], ['BEGIN', insert(1), 'COMMIT']]) {
      await assert.rejects(run(script(insert(1), ...statements, insert(2))), ABORTED, statements.join());
    }
    await assertKept(resource, []);
  });

  // A documented limit: such a task can't be distinguished from a worker that has done its job.
  scenario('an idle task does not prevent the commit', async ({db, run}) => {
    const [written, resume] = [gate(), gate()];
    let task;
    await run(async () => {
      task = db.query(insert(1)).then(written.open).then(() => resume).then(() => db.query(insert(2)));
      await written;
    });
    resume.open();
    await assert.rejects(task, {code: 'NOT_ACTIVE'});
    await assertKept(resource, [1]);
  });

  scenario('an unfinished local transaction prevents the commit', async ({db, run}) => {
    await assert.rejects(run(() => script('BEGIN', insert(1))(db)), ABORTED);
    await assertKept(resource, []);
  });

  scenario("late work fails, also during the connection's next transaction", async ({db, run}) => {
    const resume = gate();
    let late;
    await assert.rejects(run(async (c) => {
      await db.query(insert(1));
      late = Promise.allSettled([c, db].map((one) => resume.then(() => one.query(insert(2)))));
      fail();
    }), /mine/);
    await run(async (c) => {
      resume.open();
      assert.deepEqual((await late).map(({reason}) => reason?.code), ['NOT_ACTIVE', 'NOT_ACTIVE']);
      await c.query(insert(3));
    });
    await db.query(insert(4));
    await assertKept(resource, [3, 4]);
  });

  scenario('a forgotten await prevents the commit', async ({db, run}) => {
    await assert.rejects(run(() => { script(insert(1), insert(2))(db); }), /still running at commit/);
    await assertKept(resource, []);
  });

  scenario('callbacks stay in the transaction', async ({db, run}) => {
    const core = resource === 'bank_pg' ? db : db.pool ?? db.connection;
    const both = promisify((done) => { core.query(insert(1), () => core.query(insert(2), done)); });
    await assert.rejects(run(() => both().then(fail)), /mine/);
    await assertKept(resource, []);
    await run(() => both());
    await assertKept(resource, [1, 2]);
  });
}

for (const resource of RESOURCES) {
  const postgres = resource === 'bank_pg';
  const setSession = postgres ? 'SET SESSION CHARACTERISTICS AS TRANSACTION' : 'SET SESSION TRANSACTION';

  test(`${resource}: a connection in a transaction is refused, and keeps its work`, async (t) => {
    const {db, run} = await open(t, resource, false);
    await script('BEGIN', insert(1))(db);
    await assert.rejects(run(fail), /already in a transaction/);
    await db.query('COMMIT');
    await run(() => assert.rejects(run(fail), /already in a transaction/));
    await assertKept(resource, [1]);
  });

  test(`${resource}: statements do not escape an enlist that was not awaited, or that failed`, async (t) => {
    const {db} = await open(t, resource, false);
    await assert.rejects(client.transaction((tx) => {
      tx.enlist(resource, db);
      return script(insert(1))(db);
    }), ABORTED);
    await assert.rejects(client.transaction((tx) =>
      tx.enlist('unknown', db).catch(() => script(insert(2))(db))), ABORTED);
    await assertKept(resource, []);
  });

  test(`${resource}: release() takes effect after the transaction`, async (t) => {
    const {db, run} = await open(t, resource, true);
    await run((c) => c.query(insert(1)).then(() => c.release()));
    const own = await checkOut(db);
    const nextUser = db.query(insert(3));
    await assert.rejects(client.transaction({connections: {[resource]: own}}, async () => {
      own.release();
      await own.query(insert(2)).then(fail);
    }), /mine/);
    await nextUser;
    await assertKept(resource, [1, 3]);
  });

  test(`${resource}: only outside() leaves the transaction of an attached pool`, async (t) => {
    const db = client.attach(resource, (await open(t, resource, true, 2)).db);
    const earlier = await checkOut(db);
    await assert.rejects(client.transaction(() => script(insert(1))(earlier)), /checked out outside/)
      .finally(() => earlier.release());
    await assert.rejects(client.transaction(async () => {
      await db.query(insert(2));
      await outside(() => db.query(insert(3))).then(fail);
    }), /mine/);
    const tx = await client.begin();
    await tx.run(() => db.query(insert(4)));
    await tx.close();
    await assertKept(resource, [3]);
  });

  test(`${resource}: the session's SERIALIZABLE and READ ONLY are kept, and conflicts are retried`, async (t) => {
    await observe(resource, insert(1));
    const read = [gate(), gate()];
    await Promise.all(read.map(async (mine) => {
      const {db, run} = await open(t, resource, false);
      await db.query(`${setSession} ISOLATION LEVEL SERIALIZABLE`);
      await run(async () => {
        const [{n}] = rowsOf(await db.query('SELECT n FROM items'));
        mine.open();
        await Promise.all(read);
        await db.query(`UPDATE items SET n = ${n + 1}`);
      }, {attempts: 20});
      await db.query(`${setSession} READ ONLY`);
      await assert.rejects(run(() => db.query(insert(2))), /read.only/i);
    }));
    assert.deepEqual(await observe(resource, 'SELECT n FROM items'), [{n: 2}]);
  });

  test(`${resource}: a local READ ONLY transaction cannot write, and ends with its COMMIT`, async (t) => {
    const {run} = await open(t, resource, true);
    await assert.rejects(run(script('START TRANSACTION READ ONLY', insert(1), 'COMMIT')), /read-only/);
    await run(script('START TRANSACTION READ ONLY', 'SELECT 1', 'COMMIT', insert(2)));
    await assertKept(resource, [2]);
  });

  test(`${resource}: a lost connection is retried on a new one`, async (t) => {
    const {db, run} = await open(t, resource, true);
    let attempt = 0;
    await run(async () => {
      await db.query(insert(++attempt));
      if (attempt > 1) return;
      await kill(db, postgres);
      await script(insert(9))(db);
    }, {attempts: 2});
    await assertKept(resource, [2]);
  });

  test(`${resource}: a NOWAIT conflict is a transient error`, async (t) => {
    const [{db: blocker}, {run}] = [await open(t, resource, false), await open(t, resource, true)];
    await script(insert(1), 'BEGIN', 'UPDATE items SET n = 1')(blocker);
    await assert.rejects(run(script('SELECT id FROM items FOR UPDATE NOWAIT')),
      {branchCause: 'LOCK_TIMEOUT', retryable: true});
  });

  test(`${resource}: a signal ends a blocked statement`, async (t) => {
    const [{db: blocker}, {db, run}] = [await open(t, resource, false), await open(t, resource, true)];
    await script('BEGIN', insert(2))(blocker);
    const cancel = new AbortController();
    const result = run(script(insert(1), insert(2)), {signal: cancel.signal});
    const activity = postgres ? "pg_stat_activity WHERE state = 'active' AND query" :
      'information_schema.processlist WHERE info';
    await waitUntil(async () => (await observe(resource, `SELECT 1 FROM ${activity} = '${insert(2)}'`)).length);
    cancel.abort();
    await assert.rejects(result, {name: 'AbortError'});
    if (!postgres) await blocker.query('COMMIT');
    await db.query(insert(1));  // Waits unless the cancelled transaction has released its locks.
    await blocker.query('COMMIT');
    await assertKept(resource, [1, 2]);
  });
}

test('mysql2: prepared statements, streams, driver methods and client-side errors are guarded', async (t) => {
  const {db, run} = await open(t, 'bank_my', true);
  const statement = await run(async () => {
    const c = await db.getConnection();
    await c.beginTransaction();
    const prepared = await c.prepare(insert('?'));
    await prepared.execute([1]);
    await c.commit();
    await db.execute(insert('?'), [2]);
    // The streams of mysql2 3.0 close too early for an async iterator.
    const rows = db.pool.query('SELECT id FROM items').stream().pipe(new PassThrough({objectMode: true}));
    assert.deepEqual(await rows.toArray(), [{id: 1}, {id: 2}]);
    return prepared;
  });
  await assert.rejects(statement.execute([3]), {code: 'NOT_ACTIVE'});
  for (const call of [(c) => c.commit(), (c) => c.rollback(), (c) => c.changeUser({}), (c) => c.execute('COMMIT'),
    (c) => c.execute(insert('?'), [undefined]), (c) => c.execute('no SQL'), async (c) => c.destroy(),
    (c) => c.query('DROP TABLE items'), (c) => c.connection.query(insert(1)).stream().toArray()]) {
    await assert.rejects(run((c) => c.query(insert(4)).then(() => call(c)).catch(ignore)), ABORTED, String(call));
  }
  await assertKept('bank_my', [1, 2]);
});

test('pg: named statements are guarded, and the function can start with SET TRANSACTION', async (t) => {
  const {db, run} = await open(t, 'bank_pg', false);
  await db.query({name: 'finish', text: 'COMMIT'});
  await assert.rejects(run(script(insert(9), {name: 'finish'})), ABORTED);
  const add = {name: 'add', text: insert('$1')};
  await run(async () => {
    await db.query('SET TRANSACTION ISOLATION LEVEL SERIALIZABLE');
    for (const id of [1, 2]) await db.query(add, [id]);
  });
  await assertKept('bank_pg', [1, 2]);
});

test("pg: after an early done(), the pool's next user is refused instead of joining the transaction", async (t) => {
  const {db} = await open(t, 'bank_pg', true);
  const own = await db.connect();
  const done = own.release;
  await client.transaction({connections: {bank_pg: own}}, async () => {
    done();
    const next = await db.connect();
    await assert.rejects(outside(() => next.query(insert(1))), /returned to its pool/).finally(next.release);
  });
  await assertKept('bank_pg', []);
});

test('the deadline ends a statement that is still running', async (t) => {
  const {db, run} = await open(t, 'bank_pg', true);
  await assert.rejects(run(() => db.query('SELECT pg_sleep(3600)'), {timeoutMs: 100}), {reason: 'DEADLINE_PASSED'});
});

test('an escape through another driver is reported as a violation, and is not retried', async (t) => {
  const {db} = await open(t, 'bank_pg', false);
  const connections = {bank_pg: {connectionId: db.processID, run: (sql) => db.query(sql), close: ignore}};
  for (const statements of [['COMMIT'], ['ROLLBACK', 'BEGIN'], ['COMMIT AND CHAIN', 'no SQL']]) {
    for (const end of [ignore, fail]) {
      const work = t.mock.fn(() => script(...statements)(db).then(end));
      await assert.rejects(client.transaction({connections, attempts: 2}, work), {name: 'AtomicityViolatedError'});
      assert.equal(work.mock.callCount(), 1);
    }
  }
  await client.transaction({connections}, () => db.query(insert(1)));
  await db.query('BEGIN');
  await assert.rejects(client.transaction({connections}, fail), /already in a transaction/);
  await db.query(insert(2));
  await db.query('COMMIT');
  await assertKept('bank_pg', [1, 2]);
});

test('the victim of a deadlock across databases gets the cause, and is retried', async (t) => {
  const connections = {};
  for (const resource of RESOURCES) {
    connections[resource] = (await open(t, resource, true, 2)).db;
    await observe(resource, insert(1));
  }
  const cross = async (attempts) => {
    const locked = [gate(), gate()];
    const results = await Promise.allSettled([0, 1].map((i) => client.transaction({connections, attempts}, async () => {
      await connections[RESOURCES[i]].query('UPDATE items SET n = n + 1');
      locked[i].open();
      await Promise.all(locked);
      await connections[RESOURCES[1 - i]].query('UPDATE items SET n = n + 1');
    })));
    return results.filter(({reason}) => reason).map(({reason}) => reason.reason);
  };
  assert.deepEqual(await cross(1), ['DEADLOCK']);
  assert.deepEqual(await cross(20), []);
});

test('a connection that the server has closed for inactivity is retried', async (t) => {
  const {db, run} = await open(t, 'bank_my', true);
  let attempt = 0;
  await run(async () => {
    if (++attempt === 1) {
      const [{id}] = rowsOf(await db.query('SELECT CONNECTION_ID() AS id'));
      await db.query('SET wait_timeout = 1');
      await waitUntil(async () => (await observe('bank_my', 'SHOW PROCESSLIST')).every(({Id}) => Id !== id));
    }
    await db.query(insert(attempt));
  }, {attempts: 2});
  await assertKept('bank_my', [2]);
});

test('mysql2: a transient error is retried however it reaches the caller', async (t) => {
  const bank_my = mysql.createPool(MARIADB_URL);
  t.after(() => bank_my.end());
  const conflict = (db) => db.query("SIGNAL SQLSTATE '40001'");
  const wrap = (cause) => { throw new Error('wrapped', {cause}); };
  const ways = [
    conflict,
    (db) => conflict(db).catch(() => db.query('SELECT 1')),
    (db) => db.beginTransaction().then(() => conflict(db)).finally(() => db.rollback()),
  ].flatMap((way) => [way, (db) => way(db).catch(wrap)]);
  for (const [id, way] of ways.entries()) {
    let attempt = 0;
    await client.transaction({connections: {bank_my}, attempts: 2}, async ({connections: {bank_my: db}}) => {
      await db.query(insert(id));
      if (++attempt === 1) await way(db);
    });
    assert.equal(attempt, 2);
  }
  await assertKept('bank_my', [...ways.keys()]);
});

test('mysql2: destroy() in a transaction does not leak the connection', async () => {
  const bank_my = mysql.createPool(MARIADB_URL);
  let id;
  await assert.rejects(client.transaction({connections: {bank_my}}, ({connections: {bank_my: db}}) => {
    id = db.threadId;
    db.destroy();
  }).finally(() => bank_my.end()), ABORTED);
  const session = `SELECT 1 FROM information_schema.processlist WHERE id = ${id}`;
  await waitUntil(async () => (await observe('bank_my', session)).length === 0);
});

// A query method that a framework's hook has bound runs in the branch, even as the connection's first use.
import assert from 'node:assert/strict';
import {promisify} from 'node:util';
import knex from 'knex';
import {Sequelize} from 'sequelize';
import {assertKept, client, fail, insert, MARIADB_URL, POSTGRESQL_URL, test} from '../system/fixture.mjs';

const HOOKS = {
  "Knex's afterCreate": (t, url, hook) => {
    const db = knex({client: url === POSTGRESQL_URL ? 'pg' : 'mysql2', connection: url,
      pool: {min: 0, max: 1, afterCreate: (connection, done) => done(hook(connection), connection)}});
    t.after(() => db.destroy());
    return db;
  },
  "Sequelize's afterConnect": (t, url, afterConnect) => {
    const db = new Sequelize(url, {logging: false, pool: {max: 1}, hooks: {afterConnect}});
    t.after(() => db.close());
    return db;
  },
};

for (const [name, create] of Object.entries(HOOKS)) {
  for (const [resource, url] of Object.entries({bank_pg: POSTGRESQL_URL, bank_my: MARIADB_URL})) {
    test(`${resource}: a query method that ${name} has bound stays in the branch`, async (t) => {
      let bound;
      const connections = {[resource]: create(t, url, (one) => { bound = promisify(one.query.bind(one)); })};
      for (const id of [1, 2, 3]) {
        await assert.rejects(client.transaction({connections}, () => bound(insert(id)).then(fail)), /mine/);
        await client.transaction({connections}, () => bound(insert(id)));
      }
      await assertKept(resource, [1, 2, 3]);
    });
  }
}

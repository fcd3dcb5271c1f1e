// Serializable transactions over two instances of each framework, whose local transactions ask for a lower level.
import assert from 'node:assert/strict';
import {client, RESOURCES, test} from '../system/fixture.mjs';
import {countClaims, SERIALIZABLE} from '../system/skew.mjs';
import * as models from './models.mjs';

for (const create of Object.values(models)) {
  test(`serializable ${create.name}: no write skew`, async (t) => {
    const onPostgres = create === models.withSequelizeMariadb ? models.withSequelize : create;
    const db = {bank_pg: await onPostgres(true), bank_my: await create(false)};
    for (const resource of RESOURCES) {
      t.after(db[resource].close);
      client.attach(resource, db[resource].source);
    }
    assert.equal(await countClaims((claim) => client.run(SERIALIZABLE, () => claim({
      get: (resource) => db[resource].transaction((local) => db[resource].get(local), 'read committed'),
      set: (resource) => db[resource].transaction((local) => db[resource].set(1, local)),
    }))), 1);
  });
}

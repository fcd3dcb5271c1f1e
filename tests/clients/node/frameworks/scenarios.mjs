// Tests that run with a model of models.mjs attached to the client.
import {client, test} from '../system/fixture.mjs';

/** @type {(resource: string, create: Function) => (name: string, body: Function) => void} */
export const scenarios = (resource, create) => (name, body) => {
  test(`${resource} ${create.name}: ${name}`, async (t) => {
    const model = await create(resource === 'bank_pg');
    t.after(model.close);
    client.attach(resource, model.source);
    await body(model, t);
  });
};

// A client with safeguards, and clients whose servers are stopped.
import {after} from 'node:test';
import {assertKept, Client, HANG_TIMEOUT_MS, OPTIONS, RESOURCES} from '../system/fixture.mjs';
import {unreachable} from '../servers.mjs';

export const guarded = new Client({...OPTIONS, safeguards: true});
after(() => guarded.close());

/** A client for which all of Assent is stopped. @type {(t: any, options?: object) => Promise<Client>} */
export async function withoutServers(t, options = {}) {
  const down = await unreachable();
  const alone = new Client(
    {coordinators: down.endpoint, agents: down.endpoint, beginForMs: HANG_TIMEOUT_MS, promoteForMs: 0, ...options});
  t.after(() => alone.close().then(down.close));
  return alone;
}

/** @type {(ids: number[]) => Promise<unknown>} */
export const assertBoth = (ids) => Promise.all(RESOURCES.map((resource) => assertKept(resource, ids)));

/** @type {(resource: string) => string} */
export const otherThan = (resource) => RESOURCES.find((one) => one !== resource);

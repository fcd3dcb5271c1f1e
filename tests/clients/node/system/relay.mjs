// A proxy to a database that names each round trip, and can inject a fault into one.
import {once} from 'node:events';
import {connect, createServer} from 'node:net';
import pg from 'pg';
import {ignore} from './fixture.mjs';

const NAMES = Object.entries({
  // The texts of a local commit contain several of the other patterns.
  'local COMMIT': /ONE PHASE/, 'local XA END': /@assent_writes/,
  'PREPARE': /PREPARE TRANSACTION|XA PREPARE/, 'COMMIT PREPARED': /COMMIT PREPARED|XA COMMIT/, 'COMMIT': /; COMMIT/,
  'ROLLBACK': /ROLLBACK/, 'BEGIN': /BEGIN|XA START/, 'check': /pg_current_xact_id/, 'work': /items/,
  'promote': /assent_names|pg_transform|timestamptz_send/, 'mark': /assent.mark/, 'id': / AS id/,
  'primary': /is not the primary/, 'status': / AS busy/, 'XA END': /XA END/, 'version': /SELECT version\(\)/,
  'other': /^/,
});

/** Older releases of pg do not report the transaction status, so the client queries it once for each connection. */
export const PG_STATUS_QUERY = pg.Client.prototype.getTransactionStatus ? [] : ['status'];

/**
 * @typedef {{send: () => void, sendEdited: (from: string, to: string) => void, loseRequest: () => void,
 *   loseReply: () => Promise<void>}} Trip
 * @typedef {{url: string, take: () => string[], at: (name: string, action: (trip: Trip) => unknown) => void,
 *   connections: () => number, refuse: () => void}} Relay
 */

/** `take` returns the round trips since its last call. `at` hands the next one of that name to `action`.
 * `connections` counts those that were opened. `refuse` cuts them, and all later ones.
 * @type {(t: any, database: string) => Promise<Relay>} */
export async function relayTo(t, database) {
  const url = new URL(database);
  const {hostname: host, port} = url;
  const trips = [];
  const actions = new Map();
  let connections = 0;
  let refusing = false;
  const cuts = [];
  const server = createServer({noDelay: true}, (near) => {
    if (refusing) return near.destroy();
    ++connections;
    const far = connect({host, port, noDelay: true});
    const cut = () => { for (const socket of [near, far]) socket.destroy(); };
    for (const socket of [near, far]) socket.on('error', ignore).on('close', cut);
    cuts.push(cut);
    far.pipe(near);
    near.on('data', (bytes) => {
      const [name] = NAMES.find(([, pattern]) => pattern.test(bytes.toString()));
      const send = () => { far.write(bytes); };
      const action = actions.get(name) ?? send;
      trips.push(name);
      actions.delete(name);
      const sendEdited = (from, to) => { far.write(bytes.toString('latin1').replace(from, to), 'latin1'); };
      action({send, sendEdited, loseRequest: cut, loseReply: async () => {
        send();
        await once(far.unpipe().resume(), 'data').finally(cut);
      }});
    });
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  t.after(() => { server.close(); });
  url.port = server.address().port;
  return {
    url: url.href, take: () => trips.splice(0), at: (name, action) => { actions.set(name, action); },
    connections: () => connections,
    refuse: () => {
      refusing = true;
      for (const cut of cuts) cut();
    },
  };
}

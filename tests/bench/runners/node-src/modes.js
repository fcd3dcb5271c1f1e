// The ways to make a transfer.
const {Client, outside} = require('../../../../clients/node/dist/index.js');

/**
 * @typedef {import('./ledger.js').Ledger} Ledger
 * @typedef {{transfer: (id: number, account: number) => Promise<unknown>, close: () => Promise<unknown>}} Crew
 * @typedef {(workers: number) => Promise<Crew>} OpenCrew A worker's number is its account.
 * @typedef {(ledgers: Ledger[], coordinators: string) => OpenCrew} Mode
 */

// The pools already limit the held sessions.
const HELD_SESSIONS_MAX = 10000;

/** @type {(ledgers: Ledger[], values: any[]) => Record<string, any>} */
const byResource = (ledgers, values) => Object.fromEntries(ledgers.map(({resource}, i) => [resource, values[i]]));

/** @type {(ledgers: Ledger[], coordinators: string) => Client} */
const newClient = (ledgers, coordinators) => new Client(
  {coordinators, agents: byResource(ledgers, ledgers.map(({agent}) => agent)), heldSessionsMax: HELD_SESSIONS_MAX});

/** @type {(ledgers: Ledger[], connections: Record<string, any>, id: number, account: number) => Promise<void>} */
async function writeAll(ledgers, connections, id, account) {
  for (const ledger of ledgers) await ledger.write(connections[ledger.resource], id, account);
}

/** @type {(ledgers: Ledger[], size: number) => Promise<{pools: Record<string, any>, close: Crew['close']}>} */
async function openPools(ledgers, size) {
  const opened = await Promise.all(ledgers.map((ledger) => ledger.openPool(size)));
  return {
    pools: byResource(ledgers, opened.map(({pool}) => pool)),
    close: () => Promise.all(opened.map(({close}) => close())),
  };
}

/** Gives each worker one connection to each database.
 * @type {(ledgers: Ledger[], transfer: (connections: any, id: number, account: number) => any) => OpenCrew} */
const onConnections = (ledgers, transfer) => async (workers) => {
  const all = [];
  while (all.length < workers) all.push(byResource(ledgers, await Promise.all(ledgers.map((one) => one.connect()))));
  return {
    transfer: (id, account) => transfer(all[account], id, account),
    close: () => Promise.all(all.flatMap(Object.values).map((connection) => connection.end())),
  };
};

/** @type {(send: (client: Client, statements: any[]) => Promise<unknown>) => Mode} */
const throughAgents = (send) => (ledgers, coordinators) => {
  const client = newClient(ledgers, coordinators);
  return async () => ({
    transfer: (id, account) => send(client, ledgers.flatMap((ledger) => ledger.statements(id, account))),
    close: async () => undefined,
  });
};

/** @type {(isCalled: (ledger: Ledger) => boolean) => Mode} */
const withCalledService = (isCalled) => (ledgers, coordinators) => {
  const [mine, theirs] = [ledgers.filter((ledger) => !isCalled(ledger)), ledgers.filter(isCalled)];
  const [caller, called] = [newClient(mine, coordinators), newClient(theirs, coordinators)];
  return async (workers) => {
    const [myPools, theirPools] = [await openPools(mine, workers), await openPools(theirs, workers)];
    const serve = (headers, id, account) => called.scope(theirPools.pools,
      (connections) => writeAll(theirs, connections, id, account), {context: headers['assent-transaction']});
    return {
      transfer: (id, account) => caller.scope(myPools.pools, async (connections, tx) => {
        await writeAll(mine, connections, id, account);
        await tx.promote();
        const {headers} = tx;
        await outside(() => serve(headers, id, account));
      }),
      close: () => Promise.all([myPools.close(), theirPools.close()]),
    };
  };
};

/** @type {Record<string, Mode>} */
const MODES = {
  'xa': (ledgers) => onConnections(ledgers, async (connections, id, account) => {
    const each = async (inPostgres, inMariadb) => {
      for (const {postgres, resource} of ledgers) {
        const statements = (postgres ? inPostgres : inMariadb)(`'xa-${id}-${resource}'`);
        for (const sql of statements) await connections[resource].query(sql);
      }
    };
    await each(() => ['BEGIN'], (xid) => [`XA START ${xid}`]);
    await writeAll(ledgers, connections, id, account);
    await each((xid) => [`PREPARE TRANSACTION ${xid}`], (xid) => [`XA END ${xid}`, `XA PREPARE ${xid}`]);
    await each((xid) => [`COMMIT PREPARED ${xid}`], (xid) => [`XA COMMIT ${xid}`]);
  }),
  'own': (ledgers, coordinators) => {
    const client = newClient(ledgers, coordinators);
    return onConnections(ledgers, (connections, id, account) =>
      client.run({connections}, () => writeAll(ledgers, connections, id, account)));
  },
  'execute': throughAgents((client, statements) => client.run(async (tx) => {
    for (const {resource, sql, parameters} of statements) await tx.execute(resource, sql, parameters);
  })),
  'batch': throughAgents((client, statements) => client.batch(statements)),
  'assent': (ledgers, coordinators) => {
    const client = newClient(ledgers, coordinators);
    return async (workers) => {
      const {pools, close} = await openPools(ledgers, workers);
      return {
        transfer: (id, account) => client.scope(pools, (connections) => writeAll(ledgers, connections, id, account)),
        close,
      };
    };
  },
  'join-mariadb': withCalledService(({postgres}) => !postgres),
  'join-postgresql': withCalledService(({postgres}) => postgres),
};

module.exports = {MODES};

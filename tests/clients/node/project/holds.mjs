// Locks a row of PostgreSQL for an hour. Prints "holds" once the coordinator also tracks this process's liveness.
import http2 from 'node:http2';
import {setTimeout as sleep} from 'node:timers/promises';
import {client} from './client.mjs';

const HOUR_MS = 3_600_000;

// The package does not expose the reply to Attend, so it is observed on the connection.
const tracked = new Promise((resolve) => {
  const {connect} = http2;
  http2.connect = (...target) => {
    const session = connect(...target);
    const request = session.request.bind(session);
    session.request = (headers, options) => {
      const stream = request(headers, options);
      if (headers[':path'].endsWith('/Attend')) stream.once('data', resolve);
      return stream;
    };
    return session;
  };
});

const keepAlive = sleep(HOUR_MS);
const tx = await client.begin({timeoutMs: HOUR_MS});
await tx.execute('bank_pg', 'UPDATE accounts SET balance = 0 WHERE id = 1');
await tracked;
console.log('holds');
await keepAlive;

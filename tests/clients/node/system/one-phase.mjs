// One-phase commit on an attached pool of pg.
import pg from 'pg';
import {insert} from './fixture.mjs';
import {testOnePhase} from './one-phase-scenarios.mjs';

testOnePhase('pg', (connectionString) => {
  const source = new pg.Pool({connectionString, idleTimeoutMillis: 0});
  return {source, add: (id) => source.query(insert(id)), close: () => source.end()};
});

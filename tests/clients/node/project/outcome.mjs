// Queries a transaction's outcome from another process: outcome.mjs GTRID.
import {client, HANG_TIMEOUT_MS} from './client.mjs';

console.log((await client.outcomeOf(process.argv[2], {waitMs: HANG_TIMEOUT_MS})).outcome);
process.exit();

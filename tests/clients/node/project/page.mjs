// Runs an example of docs/guides/node.md as printed: page.mjs FILE. `client` is the one of the first program.
import {client} from './client.mjs';

globalThis.client = client;
await import(process.argv[2]);
// One that serves goes on; it has been told to listen by now.
if (process.env.PORT) setImmediate(() => { console.log('serving'); });
else await client.close().then(() => process.exit());

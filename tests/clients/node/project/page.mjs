// Runs an example of docs/guides/node.md as printed: page.mjs FILE. `client` is the one of the first program.
import {client} from './client.mjs';

globalThis.client = client;
await import(process.argv[2]);
// An example that is a server keeps running; it has already called listen.
if (process.env.PORT) setImmediate(() => { console.log('serving'); });
else await client.close().then(() => process.exit());

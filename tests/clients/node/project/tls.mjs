// Commits over mutual TLS, then prints the error of a client without certificates.
import {Client} from 'assent';
import {client} from './client.mjs';

await client.transaction((tx) => tx.execute('bank_pg', 'SELECT 1'));
console.log('committed');
const plain = new Client({coordinators: process.env.COORDINATORS, beginForMs: 0});
await plain.transaction(() => 0).catch((error) => { console.log(error.code, error.message); });
process.exit();

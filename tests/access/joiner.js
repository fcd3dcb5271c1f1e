// A Node.js service that runs one statement in its caller's transaction. See test_ownership.py.
'use strict';
const {readFileSync} = require('node:fs');
const {Client} = require('../../clients/node');

const {coordinators, agent, files, headers, sql} = JSON.parse(readFileSync(0, 'utf8'));
const [ca, cert, key] = files.map((file) => readFileSync(file));
const client = new Client({coordinators, agents: [agent], tls: {ca, cert, key}, executeForMs: 60000});

client.join(headers['assent-transaction'], (tx) => tx.execute('bank_my', sql)).finally(() => client.close());

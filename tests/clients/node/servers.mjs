// Coordinators and agents for unit tests: scripted gRPC servers in this process. They use the protobuf library, and so
// also check the package's codec.
import {once} from 'node:events';
import {createRequire} from 'node:module';
import net from 'node:net';
import {fileURLToPath} from 'node:url';

// The unit tests use only the modules that `npm ci` installs in clients/node.
const require = createRequire(new URL('../../../clients/node/package.json', import.meta.url));
export const grpc = require('@grpc/grpc-js');
const loader = require('@grpc/proto-loader');

const definition = loader.loadSync(
  ['transaction_service', 'branch_service', 'admin_service', 'lock_service', 'batch_service', 'status_details']
    .map((name) => `assent/v1/${name}.proto`),
  {includeDirs: [fileURLToPath(new URL('../../../proto', import.meta.url))], longs: String, enums: String,
    defaults: true, oneofs: true});
const SERVICES = ['TransactionService', 'BranchService', 'AdminService', 'LockService', 'BatchService'];

/** An error as servers send it: with an ErrorDetail, if `detail` is given. */
export function refusal(code, message, detail) {
  const metadata = new grpc.Metadata();
  if (detail) {
    const value = definition['assent.v1.ErrorDetail'].serialize(detail);
    metadata.set('grpc-status-details-bin', Buffer.from(definition['assent.v1.StatusDetails'].serialize({
      code: grpc.status[code], message,
      details: [{typeUrl: 'type.googleapis.com/assent.v1.ErrorDetail', value}]})));
  }
  return Object.assign(new Error(message), {code: grpc.status[code], details: message, metadata});
}

/** The same error in the format of older servers: the ErrorDetail is not wrapped in a Status. */
export function bareRefusal(code, message, detail) {
  const error = refusal(code, message);
  error.metadata.set('grpc-status-details-bin', Buffer.from(definition['assent.v1.ErrorDetail'].serialize(detail)));
  return error;
}

/** Serves `handlers` ({Begin: (request, call) => reply}) until `close`; `calls` records each [name, request]. A handler
 * fails the call if it throws, streams if it returns a list, and leaves the call open if it returns nothing. Without a
 * handler, Attend is refused as by older coordinators, and is not recorded. */
export async function serve(handlers) {
  const server = new grpc.Server();
  const calls = [];
  const answer = async (name, call) => {
    const {request} = call;
    if (name !== 'Attend' || handlers.Attend) calls.push([name, request]);
    if (!handlers[name]) throw refusal('UNIMPLEMENTED', `the test has no ${name}`);
    return handlers[name](request, call);
  };
  for (const service of SERVICES) {
    const methods = definition[`assent.v1.${service}`];
    server.addService(methods, Object.fromEntries(Object.entries(methods).map(([name, {responseStream}]) => [
      name, responseStream ?
        (call) => answer(name, call).then((parts) => {
          for (const part of parts ?? []) call.write(part);
          if (parts) call.end();
        }, (error) => call.emit('error', error)) :
        (call, done) => { answer(name, call).then((reply) => done(null, reply), done); }])));
  }
  const port = await new Promise((resolve, reject) => {
    server.bindAsync('127.0.0.1:0', grpc.ServerCredentials.createInsecure(),
      (error, bound) => { if (error) reject(error); else resolve(bound); });
  });
  return {
    endpoint: `127.0.0.1:${port}`, calls,
    names: () => calls.map(([name]) => name),
    asked: (name) => calls.filter(([called]) => called === name).map(([, request]) => request),
    cut: () => server.drain(`127.0.0.1:${port}`, 0),
    close: () => server.forceShutdown(),
  };
}

/** An endpoint that refuses connections. Its port is the local end of a connection, so no other program can take it.
 * @returns {Promise<{endpoint: string, close: () => void}>} */
export async function unreachable() {
  const server = net.createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const holder = net.connect({host: '127.0.0.1', port: server.address().port, localAddress: '127.0.0.1'});
  await once(holder, 'connect');
  return {endpoint: `127.0.0.1:${holder.localPort}`, close: () => { holder.destroy(); server.close(); }};
}

/** A coordinator whose calls all succeed. A test overrides the handlers that it needs. */
export const coordinator = (handlers = {}) => serve({
  Begin: () => ({gtrid: 'g1', remainingMs: 60_000}),
  Commit: () => ({outcome: 'OUTCOME_COMMITTED', applied: true}),
  Rollback: () => ({outcome: 'OUTCOME_ABORTED', abort: {cause: 'ABORT_CAUSE_CLIENT_ROLLBACK'}}),
  GetStatus: () => ({resources: [{name: 'pg', kind: 'postgresql'}, {name: 'my', kind: 'mariadb'}]}),
  ReportFinished: () => ({}),
  StartJoin: () => ({remainingMs: 60_000}),
  FinishJoin: ({failure}) => failure ?
    {outcome: 'OUTCOME_ABORTED', abort: {cause: 'ABORT_CAUSE_CLIENT_ROLLBACK'}} : {outcome: 'OUTCOME_UNKNOWN'},
  ...handlers,
});

const done = ({statements}) => statements.map(() => ({rowsAffected: 1}));
export const agent = (handlers = {}) => serve({
  Open: (request) => ({gid: `${request.gtrid}-${request.resource}`, results: done(request)}),
  Execute: (request) => ({results: done(request)}),
  ...handlers,
});

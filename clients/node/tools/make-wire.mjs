// Writes src/generated/messages.ts from proto/assent/v1: the calls that this package makes, and the
// messages and enumerations that they need.
import {readFileSync, writeFileSync} from 'node:fs';
import {fileURLToPath} from 'node:url';
import protobuf from 'protobufjs';

const CALLS = {
  TransactionService: ['Begin', 'Commit', 'Rollback', 'Get', 'ReportFinished', 'Attend', 'StartJoin', 'FinishJoin',
    'AwaitJoin', 'AddBranch'],
  BranchService: ['Open', 'Execute', 'ExecuteStream', 'Enlist'],
  AdminService: ['GetStatus', 'Ask'],
  LockService: ['AcquireLock', 'ReleaseLock', 'RenewLease'],
  BatchService: ['Batch'],
  DirectService: ['Offer'],
};
// No call names these messages: they are sent with errors, or on direct connections.
const DETAILS = ['StatusDetails', 'ErrorDetail', 'DirectError', 'ClientCall', 'ClientAnswer'];
const FILES = ['transaction_service', 'branch_service', 'admin_service', 'lock_service', 'batch_service', 'direct',
  'status_details'];

const protos = new URL('../../../proto/', import.meta.url);
const root = new protobuf.Root();
for (const file of FILES) load(`assent/v1/${file}.proto`);
root.resolveAll();
const packageOf = root.lookup('assent.v1');

function load(name, seen = load.seen ??= new Set()) {
  if (seen.has(name)) return;
  seen.add(name);
  const text = readFileSync(new URL(name, protos), 'utf8');
  const parsed = protobuf.parse(text, root);
  for (const other of parsed.imports ?? []) load(other);
}

const written = new Set();
const out = [`// Made from proto/assent/v1 by tools/make-wire.mjs: change that instead.
import {Message, type Integer64, type Method} from '../wire/codec.js';
`];

// "AbortCause", "ABORT_CAUSE_PRESUMED" -> "PRESUMED".
function shortNames(type) {
  const prefix = `${type.name.replace(/(?<=.)(?=[A-Z])/g, '_').toUpperCase()}_`;
  return Object.entries(type.values).map(([name, number], index) => {
    if (number !== index) throw new Error(`${type.name}: ${name} is ${number}, not ${index}`);
    return name.startsWith(prefix) ? name.slice(prefix.length) : name;
  });
}

const nameOf = (type) =>
  type.parent === packageOf ? type.name : `${type.parent.name}${type.name}`;

function writeEnum(type) {
  const names = shortNames(type).map((name) => `  '${name}',\n`).join('');
  const name = nameOf(type);
  out.push(`export const ${name}Names = [\n${names}] as const;
export type ${name} = (typeof ${name}Names)[number];
`);
}

const SCALARS = {
  bool: 'boolean', uint32: 'number', int32: 'number', uint64: 'Integer64', int64: 'Integer64',
  double: 'number', string: 'string', bytes: 'Buffer',
};

function writeMessage(type) {
  const lines = [], rows = [];
  for (const field of type.fieldsArray) {
    const other = field.resolvedType;
    if (other) write(other);
    else if (!SCALARS[field.type]) throw new Error(`${field.fullName}: no ${field.type} is known`);
    const isMessage = other instanceof protobuf.Type;
    if (field.repeated && !isMessage && !['string', 'bytes'].includes(field.type)) {
      throw new Error(`${field.fullName}: packed fields are not known`);
    }
    const optional = !field.repeated && (field.partOf || isMessage);
    const ts = other ? nameOf(other) : SCALARS[field.type];
    lines.push(`  ${field.name}${optional ? '?' : ''}: ${ts}${field.repeated ? '[]' : ''};\n`);
    const kind = isMessage ? nameOf(other) : other ? `${nameOf(other)}Names` : `'${field.type}'`;
    const how = field.repeated ? 'repeated' : optional ? 'optional' : 'single';
    rows.push(`  [${field.id}, '${field.name}', ${kind}, '${how}'],\n`);
  }
  const name = nameOf(type);
  const body = lines.length ? `{\n${lines.join('')}}` : '{}';
  out.push(`export interface ${name} ${body}
export const ${name}: Message<${name}> = new Message('${name}', [\n${rows.join('')}]);
`);
}

function write(type) {
  if (written.has(type)) return;
  written.add(type);
  if (type instanceof protobuf.Enum) writeEnum(type);
  else writeMessage(type);
}

for (const name of DETAILS) write(packageOf.lookupType(name));
for (const [service, calls] of Object.entries(CALLS)) {
  for (const call of calls) {
    const method = packageOf.lookupService(service).methods[call].resolve();
    const {resolvedRequestType: request, resolvedResponseType: reply} = method;
    write(request);
    write(reply);
    out.push(`export const ${call}: Method<${request.name}, ${reply.name}> = {
  path: '/assent.v1.${service}/${call}', name: '${call}', request: ${request.name}, reply: ${reply.name},
};
`);
  }
}
writeFileSync(fileURLToPath(new URL('../src/generated/messages.ts', import.meta.url)), out.join('\n'));

// Distinguishes the retry of a keyed join from another service's request with the same key. The leader cannot if a
// service has no name, and a default fingerprint would differ from that of a replica of 0.4.0. The first join therefore
// stores its origin after its result, where 0.4.0 ignores it.
import {createHash, randomUUID} from 'node:crypto';
import {readFileSync} from 'node:fs';
import {basename, dirname, join, relative} from 'node:path';
import type {Links} from '../branch/links.js';

/** Digests, because all results of a transaction share 1 MiB. `name` and `host` are 0 if there is none. */
export type Origin = readonly [name: number, program: number, process: number, client: number, handler: number,
  host: number];

const digest = (text: string): number => text ? createHash('sha256').update(text).digest().readInt32BE() : 0;

function packageNameIn(directory: string): unknown {
  try {
    return (JSON.parse(readFileSync(join(directory, 'package.json'), 'utf8')) as {name?: unknown}).name;
  } catch {
    return undefined;
  }
}

/** The main script's package and its path in it, which do not depend on where a replica is installed. */
function programName(): string {
  const script = (process.argv[1] ?? '').replace(/\.[cm]?[jt]s$/, '');
  for (let directory = script; directory !== dirname(directory); directory = dirname(directory)) {
    const name = packageNameIn(directory);
    if (typeof name === 'string') return `${name}:${relative(directory, script)}`;
  }
  return basename(script);
}

const PROCESS = digest(randomUUID());
let program: number | undefined;

/** `handler` is the application's function, and `host` the request's header Host. */
export function originOf({service, worker}: Links, handler: unknown, host = ''): Origin {
  program ??= digest(programName());
  return [digest(service), program, PROCESS, digest(worker.process), digest(String(handler)), digest(host)];
}

/** `unproven`: nothing distinguishes the two from replicas of one service. `first` is unset for a join of 0.4.0. */
export function compareOrigins(first: Origin | undefined, second: Origin): 'same' | 'different' | 'unproven' {
  const [name, ownProgram, ownProcess, client, handler, host] = second;
  if (!first) return name ? 'same' : 'unproven';
  const [firstName, firstProgram, firstProcess, firstClient, firstHandler, firstHost] = first;
  if ((name && firstName) || client === firstClient) return 'same';
  // In another process, another function may be a later version.
  const differs = ownProgram !== firstProgram || (ownProcess === firstProcess && handler !== firstHandler) ||
    (firstHost !== 0 && host !== firstHost);
  return differs ? 'different' : 'unproven';
}

// Adds the patches that a framework needs only if it is attached or enlisted.
import type {SharedPool} from '../integrations/pools/shared-pool.js';
import {isKnexClient, isSequelize, isTypeorm, poolOf} from '../integrations/pools/sources.js';
import {patchDrizzle} from './drizzle-replicas.js';
import {patchKnex} from './knex-hooks.js';
import {patchSequelize} from './sequelize-hooks.js';
import {patchTypeorm} from './typeorm-hooks.js';

const patched = new WeakSet();

export function patchSource(source: {client?: object; driver?: object; $client?: object}, shared: SharedPool): void {
  if (patched.has(source)) return;
  patched.add(source);
  if (source.client && isKnexClient(source.client)) patchSource(source.client, shared);
  else if (isKnexClient(source)) patchKnex(source, shared);
  else if (isSequelize(source)) patchSequelize(source as never);
  else if (isTypeorm(source)) patchTypeorm(source as never, shared);
  else if (source.$client) patchDrizzle(source as never, shared);
}

/** Undefined if `source` is neither a pool nor a framework instance. */
export function patchedPoolOf(source: unknown): SharedPool | undefined {
  const shared = poolOf(source);
  if (shared) patchSource(source as object, shared);
  return shared;
}

// Runs one read-only query on several databases and combines the results.
import type {Links} from '../branch/links.js';
import {Ask} from '../generated/messages.js';
import {mayBeginAgain, toError} from '../transport/failure.js';
import {AssentError, invalid} from '../values/errors.js';
import {checkMs, checkOptions, type OptionTypes} from '../values/options.js';
import {rowReader, type AnyRow, type Column} from '../values/rows.js';
import {Deadline, rethrowInterrupted} from '../values/time.js';

export interface AskOptions {
  /** Names or patterns, such as `shard_*`. Default: all resources. */
  resources?: readonly string[];
  /** `union` (default), `top:N`, `count`, `sum`, `min`, `max`, or a list such as `sum,max`. */
  reduce?: string;
  /** Sees each transaction in all databases or in none. Commits wait briefly. */
  consistent?: boolean;
  /** Time limit of each database. Default: 10 s. */
  limitMs?: number;
  signal?: AbortSignal;
}

export interface AskResult<Row = AnyRow> {
  readonly rows: Row[];
  readonly columns: readonly Column[];
  /** The resources that were queried. */
  readonly resources: readonly string[];
}

const OPTIONS: OptionTypes<AskOptions> =
  {resources: 'object', reduce: 'string', consistent: 'boolean', limitMs: 'number', signal: 'object'};

export async function ask<Row>(links: Links, sql: string, options: AskOptions): Promise<AskResult<Row>> {
  checkOptions('ask', options, OPTIONS);
  const {resources, reduce, consistent, limitMs = 10_000, signal} = options;
  if (typeof sql !== 'string') throw invalid(`ask: the query is of type ${typeof sql}; pass a string`);
  if (resources && !resources.length) throw invalid('ask: resources is empty; pass an array of names, or omit it');
  checkMs('limitMs', limitMs, 600_000);
  const {reply, failure} = await links.coordinators.call(Ask, {sql, resources, reduce, consistent, limitMs},
    {giveUp: new Deadline(limitMs + links.beginForMs), waitMs: limitMs, mayRepeat: mayBeginAgain, signal})
    .catch(rethrowInterrupted);
  if (!reply) throw toError(failure);
  if (reply.unasked.length > 0) {
    throw new AssentError('INCOMPLETE', 'ask has no result from ' +
      reply.unasked.map(({resource, reason}) => `${resource} (${reason})`).join(', '),
    {resource: reply.unasked[0]?.resource});
  }
  const {columns, rows} = reply;
  return {rows: rows.map(rowReader(columns, links.dates)) as Row[], columns, resources: reply.resources};
}

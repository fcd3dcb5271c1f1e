// The test mode's substitute for an outbox.
import {currentLevel} from '../branch/level.js';
import type {Message} from '../values/message.js';
import {decodePayload} from '../values/payload.js';
import {currentScope} from '../values/scope.js';
import {tick} from '../values/time.js';
import type {CommitHooks} from './commit-hooks.js';
import type {Enlistments} from './enlistments.js';

/** Records the message when the transaction commits, unless a savepoint has undone it by then. */
export function recordAtCommit({links, named, state}: Enlistments, hooks: CommitHooks, resource: string,
  {payload, ...envelope}: Message): void {
  named.add(resource);
  if (!links.safeguards.on && currentScope()?.resources) {
    links.safeguards.warnOnce("the test mode records a message even if a savepoint of the scope's framework has " +
      'undone it: use a nested scope, or turn the safeguards on');
  }
  const [level, publishedAt] = [currentLevel(state), tick()];
  let undone = false;
  state.rollbacks.watch((time, session) => { undone ||= session === resource && time < publishedAt; });
  hooks.add(() => {
    if (undone || level?.failure) return;
    links.published.push({
      ...envelope, resource, payload: payload && decodePayload(payload), bytes: payload?.bytes ?? null,
      tombstone: payload === null,
    });
  });
}

import type { Message } from '../values/message.js';
import type { CommitHooks } from './commit-hooks.js';
import type { Enlistments } from './enlistments.js';
/** Records the message when the transaction commits, unless a savepoint has undone it by then. */
export declare function recordAtCommit({ links, named, state }: Enlistments, hooks: CommitHooks, resource: string, { payload, ...envelope }: Message): void;

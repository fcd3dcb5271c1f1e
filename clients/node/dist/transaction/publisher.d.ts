import { type Message, type PublishOptions } from '../values/message.js';
import type { CommitHooks } from './commit-hooks.js';
import type { Enlistments } from './enlistments.js';
/** The transaction's branches at agents. */
export interface AgentOutboxes {
    readonly resources: () => Iterable<string>;
    readonly publish: (resource: string, message: Message) => Promise<unknown>;
}
export declare class Publisher {
    #private;
    readonly enlistments: Enlistments;
    readonly hooks: CommitHooks;
    readonly agents: AgentOutboxes;
    constructor(enlistments: Enlistments, hooks: CommitHooks, agents: AgentOutboxes);
    /** Submits the statement synchronously, so that concurrent calls keep their order. */
    publish(destination: string, payload: unknown, options: PublishOptions, extra: readonly unknown[]): Promise<string>;
}

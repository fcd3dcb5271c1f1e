// Publishes a transaction's messages: selects the database, and the session that the transaction has there.
import {currentLevel} from '../branch/level.js';
import {publishOn, withRemedy} from '../branch/publish-sql.js';
import {invalid} from '../values/errors.js';
import {toMessage, type Message, type PublishOptions} from '../values/message.js';
import {checkNoMore} from '../values/options.js';
import {findScope, type Scope} from '../values/scope.js';
import type {CommitHooks} from './commit-hooks.js';
import type {Enlistments} from './enlistments.js';
import {recordAtCommit} from './test-messages.js';

/** The transaction's branches at agents. */
export interface AgentOutboxes {
  readonly resources: () => Iterable<string>;
  readonly publish: (resource: string, message: Message) => Promise<unknown>;
}

const TRACEPARENT = /^[0-9a-f]{2}-[0-9a-f]{32}-[0-9a-f]{16}-[0-9a-f]{2}(-[!-~]{1,200})?$/;

export class Publisher {
  constructor(readonly enlistments: Enlistments, readonly hooks: CommitHooks, readonly agents: AgentOutboxes) {}

  /** Submits the statement synchronously, so that concurrent calls keep their order. */
  async publish(destination: string, payload: unknown, options: PublishOptions, extra: readonly unknown[]):
    Promise<string> {
    const {enlistments} = this;
    enlistments.state.checkTakesWork();
    const scope = findScope((one) => one === enlistments);
    let message, resource;
    try {
      checkNoMore('publish(destination, payload, options)', extra);
      message = toMessage(destination, payload, options, this.#traceparent);
      resource = options.resource ?? this.#defaultResource(scope);
      this.#checkResource(resource, scope);
    } catch (error) {
      this.#fail(error);
      throw error;
    }
    try {
      if (enlistments.links.testMode) recordAtCommit(enlistments, this.hooks, resource, message);
      else await this.#send(resource, message);
    } catch (error) {
      throw withRemedy(error, resource);
    }
    return message.id;
  }

  /** The coordinator's span if there is one, or else the application's. */
  get #traceparent(): string | undefined {
    const {state: {obtained}, promotion} = this.enlistments;
    return [obtained?.traceparent, (promotion ?? obtained?.plan)?.options.traceparent]
      .find((one) => TRACEPARENT.test(one ?? ''));
  }

  get #resources(): string[] {
    const {branches, members, named} = this.enlistments;
    return [...new Set([...members.keys(), ...named, ...branches.keys(), ...this.agents.resources()])];
  }

  #defaultResource(scope: Scope | undefined): string {
    const [only, ...others] = scope?.resources?.length ? scope.resources : this.#resources;
    if (only !== undefined && others.length === 0) return only;
    throw invalid(only === undefined ?
      'publish: the transaction has no database yet: publish in a scope that names one, or set the option resource' :
      `publish: each of ${[only, ...others].join(', ')} may have an outbox: select one with the option resource`);
  }

  #checkResource(resource: string, scope: Scope | undefined): void {
    const {branches, hasMembers, links, members, named, usesAgent} = this.enlistments;
    // Outside the test mode, the database refuses it.
    if (links.testMode && (scope?.readOnly?.includes(resource) || branches.get(resource)?.modes.readOnly)) {
      throw invalid(`publish: the transaction on ${resource} is read-only: omit that option`);
    }
    if (members.has(resource) || named.has(resource) || usesAgent(resource)) return;
    const use = scope?.unavailable?.get(resource);
    if (use) throw use();
    if (links.attached.has(resource)) {
      throw invalid(`publish: ${resource} is an attached source, which cannot publish: use client.scope`);
    }
    if ((hasMembers || scope?.resources) && !branches.has(resource)) {
      throw invalid(`publish: the resource ${JSON.stringify(resource)} is not a source of the scope: add it there`);
    }
  }

  /** Even if the application catches the error, its other work must not commit without the message. */
  #fail(error: unknown): void {
    const {state} = this.enlistments;
    const level = currentLevel(state);
    if (level?.failure) return;
    if (level && !level.ended) level.fail(error);
    else state.doom('CLIENT_ROLLBACK', error);
  }

  async #send(resource: string, message: Message): Promise<unknown> {
    const {branches, members} = this.enlistments;
    const found = members.get(resource);
    const member = found instanceof Promise ? await found : found;
    if (member) return publishOn(member.branch, message, (operation) => { member.submit(operation); });
    const branch = branches.get(resource);
    if (branch) return publishOn(branch, message, (operation) => { branch.guard.main.submit(operation); });
    return this.agents.publish(resource, message);
  }
}

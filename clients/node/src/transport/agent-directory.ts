// The agents that the coordinators name for each resource.
import {status} from '@grpc/grpc-js';
import {GetStatus, type GetStatusReply} from '../generated/messages.js';
import {Deadline, finishesWithin, Interrupted, sleep} from '../values/time.js';
import {performance} from '../values/timers.js';
import {isHostAndPort} from './channel.js';
import {groupOf, type Coordinators} from './coordinators.js';
import {isPassing, mayAskAgain, type Failure} from './failure.js';
import type {Caller} from './work-failure.js';

export const LOOKUP_INTERVAL_MS = 250;
const LOOKUP_TIMEOUT_MS = 5000;

export interface Candidates {
  readonly addresses: readonly string[];
  /** Set if the coordinators name no agent. */
  readonly missing?: Failure | undefined;
}

const unreachable = (message: string): Failure => ({code: status.UNAVAILABLE, message, clear: true, neverSent: true,
  reason: 'UNSPECIFIED', retryDelayMs: 0, leader: '', gtrid: ''});

export class AgentDirectory {
  #status: GetStatusReply | undefined;
  #failure: Failure | undefined = unreachable('the coordinators have not answered yet');
  #updatedAt = -Infinity;
  #nextLookup = new Deadline(0);
  #lookup: Promise<void> | undefined;
  readonly #closed = new AbortController();

  /** `fallback` is tried last, if it may be an agent that is not named by that address. */
  constructor(readonly coordinators: Coordinators, readonly fallback: string | undefined) {}

  expire(): void { this.#updatedAt = -Infinity; }

  close(): void { this.#closed.abort(); }

  /** Asks the transaction's leader, unless a lookup has ended after `since`. Rejects only with Interrupted. */
  async update(since: number, {gtrid, deadline, signal}: Caller): Promise<void> {
    if (this.#updatedAt > since) return;
    this.#lookup ??= this.#lookUp(groupOf(gtrid)).finally(() => { this.#lookup = undefined; });
    await finishesWithin(this.#lookup, deadline.left, signal);
    if (signal.aborted) throw new Interrupted(signal.reason);
  }

  async #lookUp(group: string): Promise<void> {
    const {signal} = this.#closed;
    await sleep(this.#nextLookup.left, signal);
    const {reply, failure} = await this.coordinators.call(GetStatus, {},
      {giveUp: new Deadline(LOOKUP_TIMEOUT_MS), mayRepeat: isPassing, group, signal});
    this.#status = reply ?? this.#status;
    this.#failure = failure;
    this.#updatedAt = performance.now();
    this.#nextLookup = new Deadline(LOOKUP_INTERVAL_MS);
  }

  find(resource: string): Candidates {
    const fallback = this.fallback === undefined ? [] : [this.fallback];
    const {resources = [], catalogIncomplete, readableRecordSet} = this.#status ?? {};
    const entry = resources.find(({name}) => name === resource);
    const named = entry?.agentAddresses.filter(isHostAndPort) ?? [];  // A Unix socket would bypass TLS.
    if (entry && named.length > 0) {
      const possible = fallback.filter((address) => entry.agents > named.length ||
        named.some((one) => address.endsWith(one.slice(one.lastIndexOf(':')))));
      return {addresses: [...new Set([...named, ...possible])]};
    }
    const later = (why: string): Candidates => ({addresses: [], missing: unreachable(`resource ${resource}: ${why}`)});
    const unnamed = (addresses: string[], why: string): Candidates => ({addresses, missing: {
      ...unreachable(`resource ${resource} has no agent: ${why}: add it to the option agents of the Client, or set ` +
        "the agent's advertise"),
      code: fallback.length > 0 ? status.NOT_FOUND : status.INVALID_ARGUMENT, reason: 'UNKNOWN_RESOURCE',
      neverSent: false}});
    const failure = this.#failure;
    if (failure && mayAskAgain(failure)) return later(`its agents could not be looked up: ${failure.message}`);
    if (failure) return unnamed(fallback, failure.message);
    if (entry?.agents) return unnamed(fallback, 'the coordinators have no address of its agents');
    if (entry || catalogIncomplete) return later('no agent is available for it; see `assentctl status`');
    // Old coordinators may not know a resource while its agents are disconnected.
    return unnamed(readableRecordSet ? [] : fallback,
      `it is not among the coordinators' resources (${resources.map(({name}) => name).join(', ') || 'none'})`);
  }
}

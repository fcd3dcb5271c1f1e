// The coordinator nodes: finds the leader, and retries the calls that are safe to retry.
import {status, type ServiceError} from '@grpc/grpc-js';
import {invalid} from '../values/errors.js';
import type {Signal} from '../values/signal.js';
import {Backoff, Deadline, sleep} from '../values/time.js';
import type {Draft, Method} from '../wire/codec.js';
import {Channel, checkEndpoint, encode} from './channel.js';
import {mayAskAgain, serviceError, toFailure, type Failure} from './failure.js';
import type {Tls} from './tls.js';

// Bounds the list despite wrong leader hints, or coordinators that restart at new addresses.
const NODES_MAX = 16;
// Long enough for a distant node. A host that is down would otherwise take the full connect timeout.
const DIAL_PATIENCE_MS = 1000;
// The minimum timeout, so that an attempt that starts just before the deadline can still get a reply.
const TRY_MIN_MS = 100;
// A group elects a leader within a second, and many callers wait for it.
const PAUSE_MAX_MS = 100;
// For this long, an unreachable node is tried only after the others.
const AVOID_MS = 10_000;
// Gtrids come in request headers, so the number of their groups must be bounded.
const GROUPS_MAX = 1024;

/** Keeps the named locks, opens snapshots, and is the only group of most clusters. */
export const FIRST_GROUP = '0000';
/** For Begin, which the leader of any group can serve. */
export const ANY_GROUP = 'any';

/** The group of a gtrid or a gid. */
export const groupOf = (id: string): string => id.split('.')[2] ?? FIRST_GROUP;

export interface Patience<Reply> {
  readonly giveUp: Deadline;
  readonly mayRepeat?: (failure: Failure) => boolean;
  /** Whether the reply is final. Otherwise the call is retried. */
  readonly settled?: (reply: Reply) => boolean;
  readonly signal?: Signal | undefined;
  /** Default: the group of the request's gtrid, or the first. */
  readonly group?: string;
  /** How long the server may wait before it replies. */
  readonly waitMs?: number;
  /** As CallOptions.headers. */
  readonly headers?: Map<string, string> | undefined;
}

export type Answer<Reply> =
  | {readonly reply: Reply; readonly endpoint: string; readonly failure?: undefined}
  | {readonly reply?: undefined; readonly endpoint?: undefined; readonly failure: Failure};

export class Coordinators {
  // The configured nodes, then those from leader hints. Of the latter, the oldest is evicted first.
  readonly #nodes: Channel[] = [];
  readonly #configured: number;
  #oldestNamed = 0;
  /** By group: the node that last served it. */
  readonly #leaders = new Map<string, Channel>();
  readonly #avoided = new WeakMap<Channel, Deadline>();
  #turn = 0;
  severalGroups = false;
  /** The gtrid of the latest Begin, which names the cluster and its incarnation. */
  lastBegun = '';
  /** Counts the signs that a leader may have been lost, and its transactions with it. */
  disruptions = 0;
  /** A promotion has found no leader, and no call has succeeded since. */
  leaderless = false;

  constructor(endpoints: readonly string[], readonly tls: Tls | undefined, readonly tryTimeoutMs: number) {
    if (endpoints.length === 0 || endpoints.length > NODES_MAX) {
      throw invalid(`coordinators has ${endpoints.length} entries: pass 1 to ${NODES_MAX}, host:port each`);
    }
    for (const endpoint of endpoints) {
      checkEndpoint('coordinators', endpoint);
      this.#find(endpoint);
    }
    this.#configured = this.#nodes.length;
  }

  /** Retries until the reply is settled, a failure is not retryable, or the deadline expires. In the last two cases it
   * returns the last failure. Makes at least one attempt. Rejects only with Interrupted. */
  async call<Request, Reply>(method: Method<Request, Reply>, request: Draft<Request>,
    patience: Patience<Reply>): Promise<Answer<Reply>> {
    const {giveUp, mayRepeat = mayAskAgain, settled = () => true, signal, headers, waitMs = 0} = patience;
    const group = patience.group ?? groupOf((request as {gtrid?: string}).gtrid ?? '');
    const bytes = encode(method, request);
    const backoff = new Backoff(PAUSE_MAX_MS);
    const tried = new Set<Channel>();
    for (let node = this.#first(group); ;) {
      if (!this.#nodes.includes(node)) node = this.#nodes[0] as Channel;
      const timeoutMs = Math.max(Math.min(this.tryTimeoutMs + waitMs, giveUp.left), TRY_MIN_MS);
      const doing = `${method.name} at coordinator ${node.endpoint}`;
      let failure: Failure;
      tried.add(node);
      try {
        if (this.#nodes.length > 1 && !node.isDirect && !await node.dialled(DIAL_PATIENCE_MS)) throw NOT_DIALLED;
        const reply = await node.call(method, bytes, {timeoutMs, signal, headers});
        this.#avoided.delete(node);
        this.leaderless = false;
        this.#remember(group, node);
        if (settled(reply)) return {reply, endpoint: node.endpoint};
        failure = toFailure(NOT_SETTLED, doing);
      } catch (error) {
        if (!isServiceError(error)) throw error;
        failure = toFailure(error, doing);
        if (!mayRepeat(failure)) return {failure};
        const busy = failure.code === status.RESOURCE_EXHAUSTED || failure.reason === 'KEY_IN_USE';
        if (!busy) node = this.#next(node, failure, tried);
        this.#remember(group, node);
      }
      if (giveUp.left === 0 || failure.retryDelayMs > giveUp.left) return {failure};
      // An untried node is called immediately. After all have been tried, back off.
      if (!tried.has(node) && tried.size < NODES_MAX) continue;
      tried.clear();
      await sleep(Math.min(backoff.next(failure.retryDelayMs), giveUp.left), signal);
    }
  }

  noteBegun({gtrid, groups}: {gtrid: string; groups: number}, endpoint: string): void {
    this.severalGroups = groups > 1;
    this.lastBegun = gtrid;
    const node = this.#find(endpoint);
    if (node) this.#remember(groupOf(gtrid), node);
  }

  /** The groups that this client has called. */
  get groups(): string[] { return [...this.#leaders.keys()]; }

  close(): void { for (const node of this.#nodes) node.close(); }

  #remember(group: string, node: Channel): void {
    if (group === ANY_GROUP && this.severalGroups) return;
    if (this.#leaders.size > GROUPS_MAX) this.#leaders.clear();
    this.#leaders.set(group === ANY_GROUP ? FIRST_GROUP : group, node);
  }

  /** With several groups, transactions begin at all nodes in turn, so that every leader has work. */
  #first(group: string): Channel {
    const spread = group === ANY_GROUP && this.severalGroups ? this.#nodes.filter((one) => this.#reachable(one)) : [];
    if (spread.length > 0) return spread[this.#turn++ % spread.length] as Channel;
    return this.#leaders.get(group) ?? this.#leaders.get(FIRST_GROUP) ?? this.#nodes[0] as Channel;
  }

  /** Prefers the leader that the node named, but tries every node once per round: behind NAT, the leader is
   * reachable only at its configured address. */
  #next(node: Channel, failure: Failure, tried: ReadonlySet<Channel>): Channel {
    if (failure.reason === 'UNSPECIFIED') this.#avoided.set(node, new Deadline(AVOID_MS));
    if (!this.severalGroups || !failure.leader) ++this.disruptions;
    const named = /^[^\s/]+:\d+$/.test(failure.leader) ? this.#find(failure.leader) : undefined;
    const after = this.#nodes.indexOf(node) + 1;
    const order = [...named ? [named] : [], ...this.#nodes.slice(after), ...this.#nodes.slice(0, after)];
    const untried = order.filter((one) => !tried.has(one));
    const candidates = untried.length > 0 ? untried : order;
    return candidates.find((one) => this.#reachable(one)) ?? candidates[0] ?? node;
  }

  #reachable(node: Channel): boolean { return !this.#avoided.get(node)?.left; }

  #find(endpoint: string): Channel | undefined {
    const known = this.#nodes.find((node) => node.endpoint === endpoint);
    if (known || this.#configured === NODES_MAX) return known;
    const place = this.#nodes.length < NODES_MAX ? this.#nodes.length :
      this.#configured + this.#oldestNamed++ % (NODES_MAX - this.#configured);
    this.#nodes[place]?.close();
    return this.#nodes[place] = new Channel(endpoint, this.tls, () => { ++this.disruptions; });
  }
}

const NOT_DIALLED = serviceError(status.UNAVAILABLE, `no connection within ${DIAL_PATIENCE_MS} ms`);
const NOT_SETTLED = serviceError(status.UNAVAILABLE, 'the outcome is not known yet; retry the call');

export const isServiceError = (error: unknown): error is ServiceError =>
  typeof error === 'object' && error !== null && 'details' in error && 'code' in error;

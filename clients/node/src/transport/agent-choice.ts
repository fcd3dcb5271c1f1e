// The choice among a resource's agents (docs/guides/client-grpc.md, "Choosing an agent").
import {status} from '@grpc/grpc-js';
import type {Failure} from './failure.js';

/** A failure of a branch's first call that ran no work, so another agent may get the request. The highest is
 * reported. */
export enum Refusal { UnknownResource = 1, Misconfigured, NotHolder, NeverSent, Unavailable, Busy }

export const isTransient = (refusal: Refusal): boolean => refusal >= Refusal.NeverSent;

// UNAVAILABLE without a reason is not a refusal: a stopping agent returns it for running work too.
const REFUSALS: Partial<Record<status, Partial<Record<Failure['reason'], Refusal>>>> = {
  [status.NOT_FOUND]: {UNKNOWN_RESOURCE: Refusal.UnknownResource, BRANCH_LOST: Refusal.NotHolder},
  [status.FAILED_PRECONDITION]: {DATABASE: Refusal.Misconfigured},
  [status.UNAVAILABLE]: {DATABASE: Refusal.Unavailable, NOT_LEADER: Refusal.Unavailable},
  [status.RESOURCE_EXHAUSTED]: {LIMIT: Refusal.Busy},
};

export const refusalOf = ({code, reason, neverSent}: Failure): Refusal | undefined =>
  neverSent ? Refusal.NeverSent : REFUSALS[code]?.[reason];

/** The order in which to try agents, by address. */
export class AgentChoice {
  readonly #byResource: Map<string, readonly string[]>;
  readonly #configured: ReadonlySet<string>;
  #default: readonly string[];

  constructor(byResource: Map<string, readonly string[]>, others: readonly string[]) {
    this.#byResource = byResource;
    this.#configured = new Set(byResource.keys());
    this.#default = others;
  }

  isConfigured(resource: string): boolean { return this.#default.length > 0 || this.#configured.has(resource); }

  /** Returns the candidates. Their order is kept while the agents are the same. */
  learn(resource: string, agents: readonly string[]): readonly string[] {
    const order = this.candidates(resource);
    if (order.length === agents.length && agents.every((one) => order.includes(one))) return order;
    this.#byResource.set(resource, agents);
    return agents;
  }

  candidates(resource: string): readonly string[] { return this.#byResource.get(resource) ?? this.#default; }

  prefer(resource: string, agent: string): void {
    this.#byResource.set(resource, [agent, ...this.candidates(resource).filter((one) => one !== agent)]);
  }

  /** Makes it the last choice for every resource. */
  avoid(agent: string): void {
    const demote = (order: readonly string[]): readonly string[] =>
      order.includes(agent) ? [...order.filter((one) => one !== agent), agent] : order;
    this.#default = demote(this.#default);
    for (const [resource, order] of this.#byResource) this.#byResource.set(resource, demote(order));
  }
}

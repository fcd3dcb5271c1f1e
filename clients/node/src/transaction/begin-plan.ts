// The parameters of a transaction's Begin call.
import {isFramework, type Held} from '../branch/connections.js';
import type {Links} from '../branch/links.js';
import type {TemplateOffer} from '../branch/templates.js';
import type {AppHeld, BeginRequest, TransactionIsolation} from '../generated/messages.js';
import {toProtocol} from '../values/protocols.js';
import type {Draft} from '../wire/codec.js';
import {traceparentOf, type BeginOptions} from './begin-options.js';

export class BeginPlan {
  /** `held`: the connections to register, by resource. `snapshotOf`: the resources, if it is a snapshot. */
  constructor(readonly links: Links, readonly options: BeginOptions, readonly held: ReadonlyMap<string, Held>,
    readonly snapshotOf?: readonly string[]) {}

  get isolation(): TransactionIsolation {
    return this.snapshotOf ? 'SNAPSHOT' : this.options.isolation ? 'SERIALIZABLE' : 'UNSPECIFIED';
  }

  get traceparent(): string | undefined { return traceparentOf(this.options); }

  /** Equal for plans whose transactions are interchangeable. Undefined: it needs a Begin of its own. */
  get kind(): string | undefined {
    const {clientKey, label, timeoutMs, protocol} = this.options;
    if (clientKey || this.traceparent || this.snapshotOf) return undefined;
    const parts: unknown[] = [label, timeoutMs && Math.ceil(timeoutMs), protocol, this.onePhase, this.isolation];
    for (const [resource, {session}] of this.held) parts.push(resource, session.id, session.mark || session.since);
    return JSON.stringify(parts);
  }

  request(offer: TemplateOffer): Draft<BeginRequest> {
    const {label, clientKey, timeoutMs, protocol} = this.options;
    return {
      client: this.links.attendance.client, label, clientKey, timeoutMs: timeoutMs && Math.ceil(timeoutMs),
      protocol: toProtocol(protocol), onePhase: this.onePhase, isolation: this.isolation, service: this.links.service,
      branches: this.snapshotOf?.map((resource) => ({resource})) ??
        [...this.held].map(([resource, held]) =>
          ({resource, appHeld: offer.addTo(this.describe(resource, held), resource)})),
    };
  }

  protected describe(resource: string, {session}: Held): Draft<AppHeld> {
    return session.describeVoter(this.links.coordinators.lastBegun, resource);
  }

  /** Whether the connection comes from an attached source or a framework instance. */
  isIntegrated({pool, source}: Held): boolean {
    return pool !== undefined && (pool.attachments.has(this.links) || isFramework(source, pool));
  }

  allowsOnePhase(held: Held): boolean {
    const {clientKey, onePhase, isolation} = this.options;
    if (isolation) return false;  // Only the statements of PREPARE order the commit.
    return !clientKey && held.driver.family === 'pg' && (onePhase ?? this.links.onePhase ?? this.isIntegrated(held));
  }

  protected get onePhase(): boolean { return [...this.held.values()].some((held) => this.allowsOnePhase(held)); }
}

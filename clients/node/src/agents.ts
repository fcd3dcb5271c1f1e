// The agents beside the databases, and calls to them that are repeated under the same id or number.
import {addressList} from './addresses.js';
import {Channel, checkEndpoint, encode} from './channel.js';
import {isServiceError} from './coordinators.js';
import {AssentError, invalid} from './errors.js';
import {isPassing, toFailure, type Failure} from './failure.js';
import type {Fate} from './fate.js';
import {Backoff, Deadline, sleep} from './time.js';
import type {TlsOptions} from './tls.js';
import type {Draft, Method} from './wire/codec.js';
import {readFailure, type WorkFailure} from './work-failure.js';

// The agent ends a branch at the deadline and says so: calls give it time to.
export const DEADLINE_SLACK_MS = 2000;
// An agent takes 16 MiB in one message, wrapping included.
const REQUEST_BYTES_MAX = (16 << 20) - (64 << 10);

export type Worked<Reply> =
  | {readonly reply: Reply; readonly failed?: undefined}
  | {readonly reply?: undefined; readonly failed: WorkFailure};

export class Agent {
  constructor(readonly channel: Channel, readonly retryForMs: number) {}

  /** Calls, and repeats the very same request while the answer is unclear or says to wait. Rejects with
   * Interrupted alone. Unless `patient`, it retries only a request that may have had an effect. */
  async work<Request, Reply>(method: Method<Request, Reply>, request: Draft<Request>, resource: string,
    fate: Fate, patient = true): Promise<Worked<Reply>> {
    const bytes = encode(method, request);
    const place = {gtrid: fate.gtrid, resource};
    const tooLarge = sizeProblem(bytes);
    if (tooLarge) return {failed: {error: new AssentError('LIMIT', `${resource}: ${tooLarge}`, place)}};
    const backoff = new Backoff();
    let unclear = false;
    let giveUp: Deadline | undefined;
    for (;;) {
      let failure: Failure;
      try {
        const timeoutMs = fate.deadline.left + DEADLINE_SLACK_MS;
        return {reply: await this.channel.call(method, bytes, {timeoutMs, signal: fate.signal})};
      } catch (error) {
        if (!isServiceError(error)) throw error;
        failure = toFailure(error, `${method.name} on ${resource} at agent ${this.channel.endpoint}`);
      }
      unclear ||= !failure.clear;
      giveUp ??= new Deadline(Math.min(this.retryForMs, fate.deadline.left + DEADLINE_SLACK_MS));
      const pause = backoff.next(failure.retryDelayMs);
      if (!isPassing(failure) || pause >= giveUp.left || !(patient || unclear)) {
        return {failed: readFailure(failure, unclear, this.retryForMs, place)};
      }
      await sleep(pause, fate.signal);
    }
  }
}

/** gRPC would only say so after the sending, and then nobody could tell what was done. */
export const sizeProblem = (bytes: Uint8Array): string | undefined =>
  bytes.length <= REQUEST_BYTES_MAX ? undefined :
    `a request of ${bytes.length} bytes exceeds the limit of ${REQUEST_BYTES_MAX}; send it in parts`;

/** The agent of each resource, or a list of agents: an array, or a string with commas. */
export type AgentAddresses = string | readonly string[] | Readonly<Record<string, string>>;

const isList = (addresses: AgentAddresses | undefined): addresses is string | readonly string[] | undefined =>
  typeof addresses !== 'object' || Array.isArray(addresses);

export class Agents {
  readonly #byAddress = new Map<string, Agent>();
  /** Empty if the agents were given by resource. */
  readonly #list: readonly string[];
  /** The address of each resource's agent, as given or as last found. */
  readonly #serving: Map<string, string>;

  constructor(addresses: AgentAddresses | undefined, readonly tls: TlsOptions | undefined,
    readonly retryForMs: number) {
    this.#list = isList(addresses) ? addressList('agents', addresses) : [];
    this.#serving = new Map(isList(addresses) ? [] : Object.entries(addresses));
    for (const [name, address] of this.#serving) checkEndpoint(`agents.${name}`, address);
  }

  /** The agent to try first. Throws if the resource has none. */
  of(resource: string): Agent {
    const address = this.#serving.get(resource) ?? this.#list[0];
    if (address !== undefined) return this.#at(address);
    throw invalid(`resource ${resource} has no agent: add it to the option agents of the Client, which ` +
      `has ${[...this.#serving.keys()].join(', ') || 'none'}`);
  }

  /** Sends a branch's first request to the agent that serves its resource. Another agent is tried only if the request
   * has certainly had no effect. */
  async first<Request, Reply>(method: Method<Request, Reply>, request: Draft<Request>, resource: string, fate: Fate):
    Promise<Worked<Reply> & {readonly agent: Agent}> {
    const agents = new Set([this.of(resource), ...this.#list.map((address) => this.#at(address))]);
    const only = agents.size === 1;
    const giveUp = new Deadline(Math.min(this.retryForMs, fate.deadline.left));
    for (const backoff = new Backoff(); ;) {
      let refused: {agent: Agent; failed: WorkFailure} | undefined;
      for (const agent of agents) {
        const worked = await agent.work(method, request, resource, fate, only);
        const {failed} = worked;
        if (!failed) this.#serving.set(resource, agent.channel.endpoint);
        if (only || !failed || failed.dooms || !(failed.error.retryable || failed.error.code === 'UNKNOWN_RESOURCE')) {
          return {...worked, agent};
        }
        if (!refused?.failed.error.retryable) refused = {agent, failed};
      }
      const pause = backoff.next();
      if (refused && (!refused.failed.error.retryable || pause >= giveUp.left)) return refused;
      await sleep(pause, fate.signal);
    }
  }

  close(): void { for (const {channel} of this.#byAddress.values()) channel.close(); }

  #at(address: string): Agent {
    const agent = this.#byAddress.get(address) ?? new Agent(new Channel(address, this.tls), this.retryForMs);
    this.#byAddress.set(address, agent);
    return agent;
  }
}

// Connections to agents, and calls to them that are retried with the same id or sequence number.
import {status} from '@grpc/grpc-js';
import {AssentError} from '../values/errors.js';
import {Backoff, Deadline, finishesWithin, sleep} from '../values/time.js';
import {performance} from '../values/timers.js';
import type {Draft, Method} from '../wire/codec.js';
import {agentAddresses, type AgentAddresses} from './addresses.js';
import {AgentChoice, isTransient, Refusal, refusalOf} from './agent-choice.js';
import {LOOKUP_INTERVAL_MS, type AgentDirectory, type Candidates} from './agent-directory.js';
import {Channel, encode} from './channel.js';
import {isServiceError} from './coordinators.js';
import {isPassing, serviceError, toFailure, type Failure} from './failure.js';
import type {Tls} from './tls.js';
import {readFailure, type Caller, type WorkFailure} from './work-failure.js';

// The agent aborts a branch at the deadline. Calls wait this much longer, so that they receive its error.
export const DEADLINE_SLACK_MS = 2000;
// An agent accepts 16 MiB in one message, including the framing.
const REQUEST_BYTES_MAX = (16 << 20) - (64 << 10);
const CONNECT_TIMEOUT_MS = 5000;
const NOT_CONNECTED = serviceError(status.UNAVAILABLE, 'no connection within the timeout');

interface Refused {
  readonly refusal: Refusal;
  readonly failure: Failure;
}

export type Worked<Reply> =
  | {readonly reply: Reply; readonly failed?: undefined}
  | {readonly reply?: undefined; readonly failed: WorkFailure; readonly refused?: Refused};

export class Agent {
  /** Set while a connection is being made. */
  #connectBy: Deadline | undefined;

  constructor(readonly channel: Channel, readonly retryForMs: number, readonly avoid: () => void) {}

  /** Calls the agent, and retries the identical request after an ambiguous or transient failure. Rejects only with
   * Interrupted. With `hasOthers`, a refusal is returned at once, unless an earlier attempt was ambiguous. */
  async work<Request, Reply>(method: Method<Request, Reply>, request: Draft<Request>, resource: string,
    caller: Caller, hasOthers = false): Promise<Worked<Reply>> {
    const bytes = encode(method, request);
    const place = {gtrid: caller.gtrid, resource};
    const tooLarge = sizeProblem(bytes);
    if (tooLarge) return {failed: {error: new AssentError('LIMIT', `${resource}: ${tooLarge}`, place)}};
    const backoff = new Backoff();
    let unclear = false;
    let giveUp: Deadline | undefined;
    for (;;) {
      let failure: Failure;
      try {
        await this.#connect(caller);
        const timeoutMs = caller.deadline.left + DEADLINE_SLACK_MS;
        return {reply: await this.channel.call(method, bytes, {timeoutMs, signal: caller.signal})};
      } catch (error) {
        if (!isServiceError(error)) throw error;
        failure = toFailure(error, `${method.name} on ${resource} at agent ${this.channel.endpoint}`);
      }
      const refusal = refusalOf(failure);
      if (hasOthers && !unclear && refusal) {
        return {failed: readFailure(failure, false, 0, place), refused: {refusal, failure}};
      }
      unclear ||= !failure.clear || (hasOthers && isPassing(failure));
      if (unclear || failure.code === status.ABORTED) this.avoid();
      giveUp ??= new Deadline(Math.min(this.retryForMs, caller.deadline.left + DEADLINE_SLACK_MS));
      const pause = backoff.next(failure.retryDelayMs);
      if (!isPassing(failure) || pause >= giveUp.left) {
        return {failed: readFailure(failure, unclear, this.retryForMs, place)};
      }
      await sleep(pause, caller.signal);
    }
  }

  /** grpc-js has no connect timeout: a call to an unresponsive host would wait until its deadline. */
  async #connect({deadline, signal}: Caller): Promise<void> {
    if (this.channel.isConnecting) {
      this.#connectBy ??= new Deadline(CONNECT_TIMEOUT_MS);
      const dialled = this.channel.dialled(Math.min(this.#connectBy.left, deadline.left + DEADLINE_SLACK_MS));
      if (await finishesWithin(dialled, Infinity, signal) && !await dialled) throw NOT_CONNECTED;
    }
    this.#connectBy = undefined;
  }
}

/** gRPC would report an oversized request only after sending it, when its effect would be unknown. */
export const sizeProblem = (bytes: Uint8Array): string | undefined =>
  bytes.length <= REQUEST_BYTES_MAX ? undefined :
    `a request of ${bytes.length} bytes exceeds the limit of ${REQUEST_BYTES_MAX}; send it in parts`;

export class Agents {
  readonly #byAddress = new Map<string, Agent>();
  readonly #choice: AgentChoice;

  constructor(addresses: AgentAddresses | undefined, readonly tls: Tls | undefined,
    readonly retryForMs: number, readonly directory: AgentDirectory) {
    this.#choice = new AgentChoice(...agentAddresses(addresses));
  }

  /** Sends a branch's first request to each candidate in turn, until one does not refuse. */
  async first<Request, Reply>(method: Method<Request, Reply>, request: Draft<Request>, resource: string,
    caller: Caller): Promise<Worked<Reply> & {readonly agent?: Agent}> {
    const configured = this.#choice.isConfigured(resource);
    const refused = new Map<string, Refused>();
    const started = performance.now();
    let since = -Infinity;
    let giveUp: Deadline | undefined;
    for (const backoff = new Backoff(); ;) {
      const {addresses, missing}: Candidates =
        configured ? {addresses: this.#choice.candidates(resource)} : await this.#learn(resource, since, caller);
      for (const address of addresses) {
        if (refused.has(address)) continue;
        const agent = this.#at(address);
        const worked = await agent.work(method, request, resource, caller, !configured || addresses.length > 1);
        if (!worked.failed) this.#choice.prefer(resource, address);
        if (!worked.failed || !worked.refused) return {...worked, agent};
        refused.set(address, worked.refused);
      }
      if (since === -Infinity) {  // A new lookup may name other agents.
        since = started;
        continue;
      }
      const ranked = addresses.flatMap((address) => refused.get(address) ?? []);
      if (missing) ranked.push({refusal: refusalOf(missing) ?? Refusal.UnknownResource, failure: missing});
      const {refusal, failure} = ranked.sort((a, b) => b.refusal - a.refusal)[0] as Refused;
      giveUp ??= new Deadline(Math.min(this.retryForMs, caller.deadline.left + DEADLINE_SLACK_MS));
      const pause = backoff.next(failure.retryDelayMs);
      if (!isTransient(refusal) || pause >= giveUp.left) {
        const message = ranked.map((one) => one.failure.message).join('; ');
        return {failed: readFailure({...failure, message}, false, 0, {gtrid: caller.gtrid, resource})};
      }
      await sleep(pause, caller.signal);
      since = performance.now() - LOOKUP_INTERVAL_MS;
      for (const [address, one] of refused) if (one.refusal !== Refusal.UnknownResource) refused.delete(address);
    }
  }

  close(): void {
    this.directory.close();
    for (const {channel} of this.#byAddress.values()) channel.close();
  }

  async #learn(resource: string, since: number, caller: Caller): Promise<Candidates> {
    await this.directory.update(since, caller);
    const {addresses, missing} = this.directory.find(resource);
    return {addresses: this.#choice.learn(resource, addresses), missing};
  }

  #at(address: string): Agent {
    const agent = this.#byAddress.get(address) ?? new Agent(new Channel(address, this.tls), this.retryForMs, () => {
      this.#choice.avoid(address);
      this.directory.expire();
    });
    this.#byAddress.set(address, agent);
    return agent;
  }
}

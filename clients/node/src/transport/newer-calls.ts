// The calls that older coordinators do not implement.
import {status} from '@grpc/grpc-js';
import {Get} from '../generated/messages.js';
import {Deadline} from '../values/time.js';
import type {Draft, Method} from '../wire/codec.js';
import {groupOf, type Answer, type Coordinators, type Patience} from './coordinators.js';

// A leader may be upgraded at any time.
const OUTDATED_MS = 10_000;

export class NewerCalls {
  /** By group. */
  readonly #outdated = new Map<string, Deadline>();

  constructor(readonly coordinators: Coordinators) {}

  /** Whether the transaction's leader has recently lacked such a call. */
  isOutdated(gtrid: string): boolean { return Boolean(this.#outdated.get(groupOf(gtrid))?.left); }

  noteOutdated(gtrid: string): void { this.#outdated.set(groupOf(gtrid), new Deadline(OUTDATED_MS)); }

  /** As `Coordinators.call`. An UNIMPLEMENTED failure comes from the leader. */
  async call<Request, Reply>(method: Method<Request, Reply>, request: Draft<Request> & {gtrid: string},
    patience: Patience<Reply>): Promise<Answer<Reply>> {
    const {coordinators} = this;
    const {gtrid} = request;
    const first = await coordinators.call(method, request, patience);
    if (first.failure?.code !== status.UNIMPLEMENTED) return first;
    // An old follower rejects the call without naming the leader. Get finds it.
    const {failure} = await coordinators.call(Get, {gtrid}, {...patience, settled: undefined});
    if (failure) return {failure};
    const second = await coordinators.call(method, request, patience);
    if (second.failure?.code === status.UNIMPLEMENTED) this.noteOutdated(gtrid);
    return second;
  }
}

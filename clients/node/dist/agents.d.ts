import { Channel } from './channel.js';
import type { Fate } from './fate.js';
import type { TlsOptions } from './tls.js';
import type { Draft, Method } from './wire/codec.js';
import { type WorkFailure } from './work-failure.js';
export declare const DEADLINE_SLACK_MS = 2000;
export type Worked<Reply> = {
    readonly reply: Reply;
    readonly failed?: undefined;
} | {
    readonly reply?: undefined;
    readonly failed: WorkFailure;
};
export declare class Agent {
    readonly channel: Channel;
    readonly retryForMs: number;
    constructor(channel: Channel, retryForMs: number);
    /** Calls, and repeats the very same request while the answer is unclear or says to wait. Rejects with
     * Interrupted alone. Unless `patient`, it retries only a request that may have had an effect. */
    work<Request, Reply>(method: Method<Request, Reply>, request: Draft<Request>, resource: string, fate: Fate, patient?: boolean): Promise<Worked<Reply>>;
}
/** gRPC would only say so after the sending, and then nobody could tell what was done. */
export declare const sizeProblem: (bytes: Uint8Array) => string | undefined;
/** The agent of each resource, or a list of agents: an array, or a string with commas. */
export type AgentAddresses = string | readonly string[] | Readonly<Record<string, string>>;
export declare class Agents {
    #private;
    readonly tls: TlsOptions | undefined;
    readonly retryForMs: number;
    constructor(addresses: AgentAddresses | undefined, tls: TlsOptions | undefined, retryForMs: number);
    /** The agent to try first. Throws if the resource has none. */
    of(resource: string): Agent;
    /** Sends a branch's first request to the agent that serves its resource. Another agent is tried only if the request
     * has certainly had no effect. */
    first<Request, Reply>(method: Method<Request, Reply>, request: Draft<Request>, resource: string, fate: Fate): Promise<Worked<Reply> & {
        readonly agent: Agent;
    }>;
    close(): void;
}

import type { Draft, Method } from '../wire/codec.js';
import { type AgentAddresses } from './addresses.js';
import { Refusal } from './agent-choice.js';
import { type AgentDirectory } from './agent-directory.js';
import { Channel } from './channel.js';
import { type Failure } from './failure.js';
import type { Tls } from './tls.js';
import { type Caller, type WorkFailure } from './work-failure.js';
export declare const DEADLINE_SLACK_MS = 2000;
interface Refused {
    readonly refusal: Refusal;
    readonly failure: Failure;
}
export type Worked<Reply> = {
    readonly reply: Reply;
    readonly failed?: undefined;
} | {
    readonly reply?: undefined;
    readonly failed: WorkFailure;
    readonly refused?: Refused;
};
export declare class Agent {
    #private;
    readonly channel: Channel;
    readonly retryForMs: number;
    readonly avoid: () => void;
    constructor(channel: Channel, retryForMs: number, avoid: () => void);
    /** Calls the agent, and retries the identical request after an ambiguous or transient failure. Rejects only with
     * Interrupted. With `hasOthers`, a refusal is returned at once, unless an earlier attempt was ambiguous. */
    work<Request, Reply>(method: Method<Request, Reply>, request: Draft<Request>, resource: string, caller: Caller, hasOthers?: boolean): Promise<Worked<Reply>>;
}
/** gRPC would report an oversized request only after sending it, when its effect would be unknown. */
export declare const sizeProblem: (bytes: Uint8Array) => string | undefined;
export declare class Agents {
    #private;
    readonly tls: Tls | undefined;
    readonly retryForMs: number;
    readonly directory: AgentDirectory;
    constructor(addresses: AgentAddresses | undefined, tls: Tls | undefined, retryForMs: number, directory: AgentDirectory);
    /** Sends a branch's first request to each candidate in turn, until one does not refuse. */
    first<Request, Reply>(method: Method<Request, Reply>, request: Draft<Request>, resource: string, caller: Caller): Promise<Worked<Reply> & {
        readonly agent?: Agent;
    }>;
    close(): void;
}
export {};

import type { Failure } from './failure.js';
/** A failure of a branch's first call that ran no work, so another agent may get the request. The highest is
 * reported. */
export declare enum Refusal {
    UnknownResource = 1,
    Misconfigured = 2,
    NotHolder = 3,
    NeverSent = 4,
    Unavailable = 5,
    Busy = 6
}
export declare const isTransient: (refusal: Refusal) => boolean;
export declare const refusalOf: ({ code, reason, neverSent }: Failure) => Refusal | undefined;
/** The order in which to try agents, by address. */
export declare class AgentChoice {
    #private;
    constructor(byResource: Map<string, readonly string[]>, others: readonly string[]);
    isConfigured(resource: string): boolean;
    /** Returns the candidates. Their order is kept while the agents are the same. */
    learn(resource: string, agents: readonly string[]): readonly string[];
    candidates(resource: string): readonly string[];
    prefer(resource: string, agent: string): void;
    /** Makes it the last choice for every resource. */
    avoid(agent: string): void;
}

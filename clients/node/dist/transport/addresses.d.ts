/** The fallback of a client that has no configured agents. */
export declare const defaultAgent: (given: unknown) => string | undefined;
type List = string | readonly string[];
/** The agents of each resource, or a list of `ADDRESS` and `RESOURCE=ADDRESS`: an array, or a string with commas. */
export type AgentAddresses = List | Readonly<Record<string, List>>;
export declare function coordinatorAddresses(given: List | undefined): readonly string[];
/** Returns the agents by resource, and those for all other resources. */
export declare function agentAddresses(given: AgentAddresses | undefined): [Map<string, readonly string[]>, string[]];
export {};

declare const DEFAULTS: {
    coordinators: string;
    agents: never[];
};
/** The fallback of a client that has no configured agents. */
export declare const defaultAgent: (given: unknown) => string | undefined;
/** A string separates its addresses with commas. An empty variable is an error, not a request for the default. */
export declare function addressList(option: keyof typeof DEFAULTS, given: string | readonly string[] | undefined): readonly string[];
export {};

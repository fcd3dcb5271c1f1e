import type { Links } from '../branch/links.js';
/** Digests, because all results of a transaction share 1 MiB. `name` and `host` are 0 if there is none. */
export type Origin = readonly [
    name: number,
    program: number,
    process: number,
    client: number,
    handler: number,
    host: number
];
/** `handler` is the application's function, and `host` the request's header Host. */
export declare function originOf({ service, worker }: Links, handler: unknown, host?: string): Origin;
/** `unproven`: nothing distinguishes the two from replicas of one service. `first` is unset for a join of 0.4.0. */
export declare function compareOrigins(first: Origin | undefined, second: Origin): 'same' | 'different' | 'unproven';

import { type ServiceError } from '@grpc/grpc-js';
import type { Signal } from '../values/signal.js';
import { Deadline } from '../values/time.js';
import type { Draft, Method } from '../wire/codec.js';
import { type Failure } from './failure.js';
import type { Tls } from './tls.js';
/** Keeps the named locks, opens snapshots, and is the only group of most clusters. */
export declare const FIRST_GROUP = "0000";
/** For Begin, which the leader of any group can serve. */
export declare const ANY_GROUP = "any";
/** The group of a gtrid or a gid. */
export declare const groupOf: (id: string) => string;
export interface Patience<Reply> {
    readonly giveUp: Deadline;
    readonly mayRepeat?: (failure: Failure) => boolean;
    /** Whether the reply is final. Otherwise the call is retried. */
    readonly settled?: (reply: Reply) => boolean;
    readonly signal?: Signal | undefined;
    /** Default: the group of the request's gtrid, or the first. */
    readonly group?: string;
    /** How long the server may wait before it replies. */
    readonly waitMs?: number;
    /** As CallOptions.headers. */
    readonly headers?: Map<string, string> | undefined;
}
export type Answer<Reply> = {
    readonly reply: Reply;
    readonly endpoint: string;
    readonly failure?: undefined;
} | {
    readonly reply?: undefined;
    readonly endpoint?: undefined;
    readonly failure: Failure;
};
export declare class Coordinators {
    #private;
    readonly tls: Tls | undefined;
    readonly tryTimeoutMs: number;
    severalGroups: boolean;
    /** The gtrid of the latest Begin, which names the cluster and its incarnation. */
    lastBegun: string;
    /** Counts the signs that a leader may have been lost, and its transactions with it. */
    disruptions: number;
    /** A promotion has found no leader, and no call has succeeded since. */
    leaderless: boolean;
    constructor(endpoints: readonly string[], tls: Tls | undefined, tryTimeoutMs: number);
    /** Retries until the reply is settled, a failure is not retryable, or the deadline expires. In the last two cases it
     * returns the last failure. Makes at least one attempt. Rejects only with Interrupted. */
    call<Request, Reply>(method: Method<Request, Reply>, request: Draft<Request>, patience: Patience<Reply>): Promise<Answer<Reply>>;
    noteBegun({ gtrid, groups }: {
        gtrid: string;
        groups: number;
    }, endpoint: string): void;
    /** The groups that this client has called. */
    get groups(): string[];
    close(): void;
}
export declare const isServiceError: (error: unknown) => error is ServiceError;

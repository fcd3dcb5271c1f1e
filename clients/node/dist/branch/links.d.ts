import type { Agents } from '../transport/agents.js';
import type { Attendance } from '../transport/attendance.js';
import type { BegunAhead } from '../transport/begun-ahead.js';
import type { Coordinators } from '../transport/coordinators.js';
import type { NewerCalls } from '../transport/newer-calls.js';
import type { Reports } from '../transport/reports.js';
import type { Activity } from '../values/activity.js';
import type { DateForm } from '../values/dates.js';
import type { HostList } from '../values/hosts.js';
import type { PublishedMessage } from '../values/message.js';
import type { Safeguards } from '../values/safeguards.js';
import type { Worker } from '../values/worker.js';
import type { MakeGuard } from './guards/guard.js';
import type { PoolOf } from './pool.js';
import type { Templates } from './templates.js';
/** The sessions that joins keep until the decision. */
export interface Holding {
    readonly max: number;
    readonly ms: number;
    readonly branches: Set<{
        readonly state: {
            readonly gtrid: string;
        };
        readonly resource: string;
    }>;
    /** One for each join. It resolves when its branches have been reported to the leader as finished or released. */
    readonly running: Set<Promise<void>>;
}
/** The support for attached and enlisted sources, which the members of a scope do not use. */
export interface Enlisting {
    readonly poolOf: PoolOf;
    readonly makeGuard: MakeGuard;
}
export interface Links extends Enlisting {
    readonly coordinators: Coordinators;
    readonly newer: NewerCalls;
    readonly agents: Agents;
    readonly kinds: Kinds;
    readonly templates: Templates;
    readonly reports: Reports;
    readonly ahead: BegunAhead;
    readonly attendance: Attendance;
    /** The named locks that this client waits for or has not released. */
    readonly locks: Set<{
        release(): Promise<void>;
    }>;
    readonly activity: Activity;
    readonly holding: Holding;
    /** The resources of `client.attach`. */
    readonly attached: Set<string>;
    readonly dates: DateForm;
    readonly onePhase: boolean | undefined;
    readonly localFirst: boolean;
    readonly safeguards: Safeguards;
    readonly propagateTo: HostList;
    /** Empty: the service has no name. */
    readonly service: string;
    readonly worker: Worker;
    readonly joinLockTimeoutMs: number;
    readonly tenant: ((resource: string) => string | number | bigint | null | undefined) | undefined;
    readonly testMode: boolean;
    /** In the test mode: the messages of committed transactions. */
    readonly published: PublishedMessage[];
    /** Throws in the test mode. */
    needsCluster(what: string): void;
    readonly beginForMs: number;
    readonly promoteForMs: number;
    readonly commitForMs: number;
}
/** The database kind of each resource, as its agent reported it to the coordinators. */
export declare class Kinds {
    #private;
    readonly coordinators: Coordinators;
    constructor(coordinators: Coordinators);
    knows(resource: string): boolean;
    isPostgres(resource: string, gtrid: string): Promise<boolean>;
}

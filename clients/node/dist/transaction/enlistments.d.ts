import type { Branch } from '../branch/branch.js';
import { Held, type Connectable } from '../branch/connections.js';
import { Guard } from '../branch/guards/guard.js';
import type { Modes } from '../branch/guards/sql.js';
import type { Links } from '../branch/links.js';
import { OwnBranch } from '../branch/own-branch.js';
import type { OwnBranches } from '../branch/own-branches.js';
import type { EnlistOptions, Pool } from '../branch/pool.js';
import { Savepoints } from '../branch/savepoints.js';
import { type Recipient } from '../drivers/borrower.js';
import type { Operations } from './operations.js';
import type { ParkedCall } from './parking/parked-call.js';
import type { Promotion } from './promotion.js';
import type { Registration } from './registration.js';
import type { State } from './state.js';
export declare function checkEnlistOptions(call: string, options: EnlistOptions): void;
export declare class Enlistments {
    #private;
    readonly state: State;
    readonly links: Links;
    readonly own: OwnBranches;
    readonly operations: Operations;
    readonly usesAgent: (resource: string) => boolean;
    readonly registration: Registration;
    readonly promotion?: Promotion | undefined;
    readonly call?: ParkedCall | undefined;
    readonly guards: Guard[];
    /** By connection: receives the calls that the transaction's function makes directly on it. */
    readonly recipients: Map<object, Recipient>;
    readonly pools: Map<Pool, Promise<Branch>>;
    /** By resource: the connections of scopes, including those that a nested scope is checking out. */
    readonly members: Map<string, Promise<Savepoints> | Savepoints>;
    /** By resource: the other connections. */
    readonly branches: Map<string, Branch>;
    /** The application has entered the transaction's scope, or has asked for its connections. */
    reached: boolean;
    /** The middleware has joined it, so the handler may not know that it runs in a transaction. */
    servesRequest: boolean;
    /** The transaction's function has called commit itself and is still running: its connections work as usual. */
    suspended: boolean;
    /** It is that of `client.scope`. */
    hasMembers: boolean;
    /** In the test mode: the resources that scopes and messages have named. */
    readonly named: Set<string>;
    constructor(state: State, links: Links, own: OwnBranches, operations: Operations, usesAgent: (resource: string) => boolean, registration: Registration, promotion?: Promotion | undefined, call?: ParkedCall | undefined);
    has(resource: string): boolean;
    /** The value of `tx.connections`. */
    get connections(): Record<string, object>;
    /** For `client.begin`. A statement that bypassed the transaction looks like one of another request, so it cannot be
     * refused. */
    warnIfUnreached(): void;
    /** Offers a branch to the application. */
    add(branch: Branch, source?: object): void;
    /** Makes a branch for a scope's member, which `addMember` then adds. */
    newMember(resource: string, held: Held): OwnBranch;
    /** Adds the connection of a scope's member. Only its handle leads to it, never the asynchronous context. */
    addMember(branch: Branch, modes: Modes): Savepoints;
    /** Whether the resource has a branch that no scope can share. */
    refusesMember(resource: string): boolean;
    /** For a nested scope: the connection that an earlier scope has added, or else a new one from `pool`. */
    shareMember(resource: string, pool: Pool): Promise<Savepoints>;
    /** For the option `connections` of a local transaction. The branch begins with its first statement, if it can. */
    offer(resource: string, source: Connectable): Promise<void>;
    /** Enlists an attached pool at its first use. */
    branchOf(pool: Pool): Promise<Branch>;
    enlist(resource: string, source: Connectable, options: EnlistOptions): Promise<Branch>;
}

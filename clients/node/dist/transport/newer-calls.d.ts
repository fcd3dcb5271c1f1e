import type { Draft, Method } from '../wire/codec.js';
import { type Answer, type Coordinators, type Patience } from './coordinators.js';
export declare class NewerCalls {
    #private;
    readonly coordinators: Coordinators;
    constructor(coordinators: Coordinators);
    /** Whether the transaction's leader has recently lacked such a call. */
    isOutdated(gtrid: string): boolean;
    noteOutdated(gtrid: string): void;
    /** As `Coordinators.call`. An UNIMPLEMENTED failure comes from the leader. */
    call<Request, Reply>(method: Method<Request, Reply>, request: Draft<Request> & {
        gtrid: string;
    }, patience: Patience<Reply>): Promise<Answer<Reply>>;
}

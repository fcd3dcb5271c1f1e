import { type PgQuery } from '../values/library-internals.js';
export declare class EarlyClose {
    #private;
    /** `end` ends the cursor without rows. Other submittables are left unchanged. */
    constructor(query: PgQuery, end: () => void);
    /** False: the cursor was closed unread, and must not be sent. */
    start(): boolean;
    /** The cursor has answered its first read or has failed, and can be closed as usual. */
    resume(): void;
}

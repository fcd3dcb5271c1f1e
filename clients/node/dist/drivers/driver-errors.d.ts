import { type Condition, type Phase } from '../generated/database-errors.js';
import type { Place } from '../transport/work-failure.js';
import { AssentError } from '../values/errors.js';
/** The database's error code in the protocol's format: SQLSTATE, or errno/SQLSTATE. Empty if the error does not come
 * from a database. */
export declare function codeOf(error: unknown): string;
/** The error and those that it wraps: Drizzle uses `cause`, TypeORM `driverError`, and Sequelize `original`. */
export declare function causesOf(error: unknown): unknown[];
/** `error` is `original`, or mysql2's copy of it. */
export declare const isSameError: (error: unknown, original: unknown) => boolean;
/** mysql2's copy of the error for a statement that followed a failure of its transaction. */
export declare const isCopiedRefusal: (error: unknown) => boolean;
export declare function hasCondition(condition: Condition, phase: Phase, error: unknown): boolean;
/** The session is in another transaction, or in a failed one. Phase FINISH has the codes for both. */
export declare const isSessionBusy: (error: unknown) => boolean;
/** MariaDB and MySQL may have rolled back more than the statement. */
export declare const mayEndTransaction: (error: unknown) => boolean;
/** The server is a standby or read-only. */
export declare const isNotPrimary: (error: unknown) => boolean;
/** For the error of a statement that this package has sent. */
export declare const hasTransientCause: (phase: Phase, error: unknown) => boolean;
/** For an error of any origin: whether a new transaction may succeed. */
export declare const isTransientError: (phase: Phase, error: unknown) => boolean;
export declare const isTransientConnectError: (error: unknown) => boolean;
/** The driver has stopped waiting, but the statement may still be running. */
export declare const isDriverTimeout: (error: unknown) => boolean;
export declare function driverFailure(what: string, cause: unknown, place: Place, phase?: Phase): AssentError;

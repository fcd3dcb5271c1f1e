import type { Driver } from './driver.js';
/** The connection inside a promise wrapper of mysql2; any other connection is returned as it is. */
export declare function unwrap(given: object): object;
export declare function driverOf(given: object): Driver | undefined;

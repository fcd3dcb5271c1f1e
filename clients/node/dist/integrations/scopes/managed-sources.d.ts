import type { Links } from '../../branch/links.js';
import type { SharedPool } from '../pools/shared-pool.js';
import type { Framework, Participant } from './frameworks.js';
/** Returns the source's pool, unless the framework hides it. */
export declare function manageSource(links: Links, source: object, framework: Framework): SharedPool | undefined;
/** A transaction that has begun before its source was observed has left no mark, and may enclose the scope. */
export declare function checkFirstUse({ resource, source, framework }: Participant): void;

import type { Links } from '../branch/links.js';
import type { EnlistOptions } from '../branch/pool.js';
export declare function attach(links: Links, resource: string, source: object, options: EnlistOptions): void;

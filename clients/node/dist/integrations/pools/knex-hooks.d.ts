import { type SharedPool } from './shared-pool.js';
export declare function patchKnex(client: object, shared: SharedPool): void;

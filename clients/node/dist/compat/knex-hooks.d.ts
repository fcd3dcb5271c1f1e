import { type SharedPool } from '../integrations/pools/shared-pool.js';
export declare function patchKnex(client: object, shared: SharedPool): void;

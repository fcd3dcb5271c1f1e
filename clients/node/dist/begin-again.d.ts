import type { Registered } from './branch-sql.js';
import type { Held } from './connections.js';
import type { Fate } from './fate.js';
/** Returns the connection's branch. Undefined: the transaction is unchanged, and the agent must enlist it. */
export declare function beginAgain(fate: Fate, resource: string, held: Held): Promise<Registered | undefined>;

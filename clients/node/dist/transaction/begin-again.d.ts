import type { Registered } from '../branch/branch-sql.js';
import type { Held } from '../branch/connections.js';
import type { State } from './state.js';
/** Returns the connection's branch. Undefined: the transaction is unchanged, and the agent must enlist it. */
export declare function beginAgain(fate: State, resource: string, held: Held): Promise<Registered | undefined>;

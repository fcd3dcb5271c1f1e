import type { Registered } from '../branch/branch-sql.js';
import type { Held } from '../branch/connections.js';
import type { State } from './state.js';
/** Returns the connection's branch. Undefined: the transaction is unchanged, and the branch must be added to it. */
export declare function beginAgain(state: State, resource: string, held: Held): Promise<Registered | undefined>;

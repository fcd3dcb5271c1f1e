import type { Level } from '../../branch/level.js';
import type { Transaction } from '../../transaction/transaction.js';
import { type Body, type Participant } from './frameworks.js';
/** `check` throws if the scope may not commit. */
export declare function runPlainly<T>(tx: Transaction, level: Level | undefined, participants: readonly Participant[], body: Body<T>, check: () => void): Promise<T>;

import { type Connections } from '../branch/connections.js';
import type { Links } from '../branch/links.js';
import { type BeginOptions } from './begin-options.js';
import { Transaction } from './transaction.js';
export declare const NO_ISOLATION = "the coordinator is too old for isolation across databases: upgrade it";
export declare function checkBegin(options: Omit<BeginOptions, 'isolation'>): void;
export declare function begin<Own extends Connections>(links: Links, options: BeginOptions<Own>): Promise<Transaction<Own>>;

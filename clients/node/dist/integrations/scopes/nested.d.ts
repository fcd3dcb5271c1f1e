import type { BeginOptions } from '../../transaction/begin-options.js';
import type { Transaction } from '../../transaction/transaction.js';
import type { Body, Participant } from './frameworks.js';
export declare function runNested<T>(tx: Transaction, participants: readonly Participant[], work: Body<T>, { signal, timeoutMs }?: Pick<BeginOptions, 'signal' | 'timeoutMs'>): Promise<T>;

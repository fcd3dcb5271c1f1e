import type { Value } from '../generated/messages.js';
import type { Draft } from '../wire/codec.js';
import { type DateForm } from './dates.js';
import { Decimal } from './decimal.js';
/** A statement parameter: null, true, 7, 12.5, 7n, 'text', bytes, a Date, a decimal (also from decimal.js, big.js or
 * bignumber.js), a plain object for a JSON column, or on PostgreSQL an array. */
export type Parameter = null | boolean | number | bigint | string | Uint8Array | Date | Decimal | {
    toFixed(): string;
} | readonly unknown[] | object;
/** The settings that determine the encoding of a parameter. */
export interface ParameterForm {
    readonly postgres: boolean;
    readonly dates: DateForm;
}
/** Whether any parameter is encoded differently on PostgreSQL than on MariaDB and MySQL. */
export declare const needKind: (parameters: readonly unknown[]) => boolean;
export declare const toValues: (parameters: readonly unknown[], form: ParameterForm) => Draft<Value>[];

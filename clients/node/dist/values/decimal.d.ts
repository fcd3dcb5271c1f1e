/** An exact decimal number: `decimal('12.50')`. */
export declare class Decimal {
    readonly digits: string;
    constructor(digits: string);
    toString(): string;
    toJSON(): string;
}
/** MariaDB and MySQL read a number with an exponent as floating point. It stays if no DECIMAL can hold the number. */
export declare function withoutExponent(text: string): string;
/** Marks a parameter as an exact number, such as money. MariaDB and MySQL may treat a string as floating point. */
export declare function decimal(digits: string | number | bigint): Decimal;

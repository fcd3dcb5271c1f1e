"use strict";
// Exact numbers.
Object.defineProperty(exports, "__esModule", { value: true });
exports.Decimal = void 0;
exports.withoutExponent = withoutExponent;
exports.decimal = decimal;
/** An exact decimal number: `decimal('12.50')`. */
class Decimal {
    digits;
    constructor(digits) {
        this.digits = digits;
    }
    toString() { return this.digits; }
    toJSON() { return this.digits; }
}
exports.Decimal = Decimal;
// The limits of DECIMAL in MySQL.
const DIGITS_MAX = 65;
const SCALE_MAX = 30;
/** MariaDB and MySQL read a number with an exponent as floating point. It stays if no DECIMAL can hold the number. */
function withoutExponent(text) {
    const [, sign = '', whole = '', fraction = '', exponent] = /^([+-]?)(\d*)(?:\.(\d*))?e([+-]?\d+)$/i.exec(text) ?? [];
    const digits = whole + fraction;
    const point = whole.length + Number(exponent);
    if (!digits || point > DIGITS_MAX || digits.length - point > SCALE_MAX)
        return text;
    if (point >= digits.length)
        return sign + digits.padEnd(point, '0');
    return sign + (point > 0 ? `${digits.slice(0, point)}.${digits.slice(point)}` : `0.${'0'.repeat(-point)}${digits}`);
}
/** Marks a parameter as an exact number, such as money. MariaDB and MySQL may treat a string as floating point. */
function decimal(digits) {
    const text = withoutExponent(String(digits));
    if (!/^[+-]?(\d+\.?\d*|\.\d+)$/.test(text)) {
        throw new TypeError(`decimal(${JSON.stringify(text)}): pass a decimal number, such as '12.50'`);
    }
    return new Decimal(text);
}

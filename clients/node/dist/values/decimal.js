"use strict";
// Exact numbers.
Object.defineProperty(exports, "__esModule", { value: true });
exports.Decimal = void 0;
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
/** Marks a parameter as an exact number, such as money. MariaDB and MySQL may treat a string as floating point. */
function decimal(digits) {
    const text = String(digits);
    if (!/^[+-]?(\d+\.?\d*|\.\d+)$/.test(text)) {
        throw new TypeError(`decimal(${JSON.stringify(text)}): pass a decimal number, such as '12.50'`);
    }
    return new Decimal(text);
}

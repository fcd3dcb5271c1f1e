// Exact numbers.

/** An exact decimal number: `decimal('12.50')`. */
export class Decimal {
  constructor(readonly digits: string) {}
  toString(): string { return this.digits; }
  toJSON(): string { return this.digits; }
}

/** Marks a parameter as an exact number, such as money. MariaDB and MySQL may treat a string as floating point. */
export function decimal(digits: string | number | bigint): Decimal {
  const text = String(digits);
  if (!/^[+-]?(\d+\.?\d*|\.\d+)$/.test(text)) {
    throw new TypeError(`decimal(${JSON.stringify(text)}): pass a decimal number, such as '12.50'`);
  }
  return new Decimal(text);
}

/** A structured clone. An object that does not survive one, such as a Decimal of Prisma, is replaced by the result of
 * its `toJSON`. Throws if the value cannot be stored. */
export declare const serializeResult: (value: unknown) => Buffer;

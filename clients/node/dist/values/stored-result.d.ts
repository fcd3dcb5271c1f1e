/** A structured clone. An object that does not survive one, such as a Decimal of Prisma, is replaced by the result of
 * its `toJSON`. Throws if the value cannot be stored. `note` follows it, where `v8.deserialize` ignores it. */
export declare function serializeResult(value: unknown, note?: unknown): Buffer;
/** Throws unless the bytes are a stored result. */
export declare function deserializeResult(bytes: Uint8Array): {
    value: unknown;
    note?: unknown;
};

/** The value of a 64-bit field: a number if that is exact, otherwise a bigint. */
export type Integer64 = number | bigint;
type Scalar = 'bool' | 'uint32' | 'int32' | 'uint64' | 'int64' | 'double' | 'string' | 'bytes';
type Kind = Scalar | readonly string[] | Message<unknown>;
type Presence = 'single' | 'optional' | 'repeated';
type Field = readonly [number: number, name: string, kind: Kind, presence: Presence];
/** A message to be sent. Omitted fields have their default values. */
export type Draft<T> = T extends Uint8Array ? T : T extends readonly (infer Item)[] ? readonly Draft<Item>[] : T extends object ? {
    [Key in keyof T]?: Draft<T[Key]> | undefined;
} : T;
export interface Method<Request, Reply> {
    readonly path: string;
    readonly name: string;
    readonly request: Message<Request>;
    readonly reply: Message<Reply>;
}
export declare class Message<T> {
    #private;
    readonly name: string;
    constructor(name: string, fields: readonly Field[]);
    encode(draft: Draft<T>): Buffer;
    /** Encodes a message whose only field is a message that is already encoded. */
    wrap(name: keyof T, inner: Buffer): Buffer;
    decode(bytes: Buffer): T;
}
export {};

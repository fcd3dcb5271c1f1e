export interface Payload {
    readonly form: 'bytes' | 'text' | 'json';
    readonly bytes: Buffer;
}
export declare const DEFAULT_CONTENT_TYPES: Readonly<Record<Payload['form'], string>>;
/** A value in an error message. */
export declare const show: (value: unknown) => string;
export declare function checkUnicode(what: string, text: string): void;
/** The bytes are a copy, because the statement may run after the application has reused its buffer. */
export declare function encodePayload(payload: unknown): Payload;
export declare function decodePayload({ form, bytes }: Payload): unknown;

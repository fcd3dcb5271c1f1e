import { type Payload } from './payload.js';
export interface PublishOptions {
    /** The database whose outbox takes the message. Default: the only source of the innermost scope, or else the only
     * database of the transaction. */
    resource?: string | undefined;
    /** Messages with one key are delivered in commit order. At most 255 bytes; an integer is sent as its digits. */
    key?: string | number | bigint | undefined;
    /** Default: `application/octet-stream` for bytes, `text/plain; charset=utf-8` for a string, or `application/json`. */
    contentType?: string | undefined;
    headers?: Readonly<Record<string, string | undefined>> | undefined;
    /** The Kafka topic or RabbitMQ routing key. The destination's `routes` must allow it. */
    route?: string | undefined;
    /** Kafka: deletes the key from a compacted topic. The payload must be null. */
    tombstone?: boolean | undefined;
}
interface Envelope {
    readonly id: string;
    readonly destination: string;
    readonly key: string | null;
    readonly contentType: string | null;
    /** Without `content-type`. */
    readonly headers: Readonly<Record<string, string>>;
    readonly route: string | null;
}
/** A tombstone has no payload. */
export interface Message extends Envelope {
    readonly payload: Payload | null;
}
/** A message that the test mode has recorded. */
export interface PublishedMessage extends Envelope {
    readonly resource: string;
    /** A Buffer, a string or the parsed JSON, depending on the argument of `publish`. Null in a tombstone. */
    readonly payload: unknown;
    /** The encoded payload. */
    readonly bytes: Buffer | null;
    readonly tombstone: boolean;
}
export declare function toMessage(destination: string, value: unknown, options: PublishOptions, traceparent: string | undefined): Message;
export {};

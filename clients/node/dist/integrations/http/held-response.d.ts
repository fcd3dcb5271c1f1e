import type { OutgoingHttpHeaders, ServerResponse } from 'node:http';
export interface StoredResponse {
    readonly status: number;
    readonly headers: OutgoingHttpHeaders;
    readonly body: Uint8Array;
}
export declare class HeldResponse {
    #private;
    readonly response: ServerResponse;
    constructor(response: ServerResponse);
    /** Resolves when the handler has called end(). */
    get ended(): Promise<unknown>;
    get content(): StoredResponse;
    /** Sends this response in place of any output of the handler. */
    send({ status, headers, body }: StoredResponse): void;
}

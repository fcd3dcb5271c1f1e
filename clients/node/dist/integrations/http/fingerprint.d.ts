import type { IncomingMessage } from 'node:http';
export declare function fingerprintOf(request: IncomingMessage, methodAndUrl: string): Promise<string>;
/** Node.js discards the rest of a body only if none of it was read. Until then the connection accepts no request. */
export declare function discardUnreadBody(request: IncomingMessage): void;

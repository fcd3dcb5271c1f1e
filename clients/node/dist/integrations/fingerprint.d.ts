import type { IncomingMessage } from 'node:http';
export declare function fingerprintOf(request: IncomingMessage, methodAndUrl: string): Promise<string>;

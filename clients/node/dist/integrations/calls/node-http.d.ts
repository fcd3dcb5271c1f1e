import { type ClientRequest } from 'node:http';
/** The requests whose host has been compared with the list. */
export declare const examined: WeakSet<ClientRequest>;
interface Route {
    readonly socketPath?: string;
    readonly agent?: {
        readonly options?: {
            readonly socketPath?: string;
        };
    };
}
/** `authority` is the host and the port to which the request connects, which may be those of a forward proxy. */
export declare function targetOf(request: ClientRequest & Route, authority: string): URL | undefined;
export declare function interceptHttp(): void;
export {};

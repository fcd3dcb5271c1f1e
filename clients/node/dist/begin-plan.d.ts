import type { BeginOptions } from './begin.js';
import { type Held } from './connections.js';
import type { Links } from './links.js';
import type { Draft } from './wire/codec.js';
import type { BeginRequest } from './wire/messages.js';
export declare class BeginPlan {
    #private;
    readonly links: Links;
    readonly options: BeginOptions;
    readonly held: ReadonlyMap<string, Held>;
    /** `held`: the connections to register, by resource. */
    constructor(links: Links, options: BeginOptions, held: ReadonlyMap<string, Held>);
    /** gRPC refuses to send what can't be one; the coordinator ignores what is none. */
    get traceparent(): string | undefined;
    /** Equal for plans whose transactions are interchangeable. Undefined: it needs a Begin of its own. */
    get kind(): string | undefined;
    request(): Draft<BeginRequest>;
    /** Whether the connection comes from an attached source or a framework instance. */
    isIntegrated({ pool, source }: Held): boolean;
    allowsOnePhase(held: Held): boolean;
}

import type { EventEmitter } from 'node:events';
/** Whether the checkout method is not the library's own: the object, a subclass or an assignment to the prototype has
 * replaced it. */
export declare function isReplaced(owner: object, method: string): boolean;
/** Precedes Assent's patch of a driver's pool, which must not count as a replacement. */
export declare function noteUnpatched(pool: object, method: string): void;
/** An arrow function without parameters, as for metrics, can't reach the connection. */
export declare const mayUseConnection: (listener: unknown) => boolean;
export declare function onAcquire(pool: Partial<EventEmitter>, listener: (connection: object) => unknown): void;
/** Describes the hook of a driver's pool, if it has one. */
export declare function hookOfDriverPool(pool: Partial<EventEmitter>, method: string): string | undefined;

export type Method = (...args: unknown[]) => unknown;
export type Callback = (error: unknown, ...results: unknown[]) => void;
export declare const ignore: () => void;
export declare const can: (object: unknown, method: string, second?: string, third?: string) => boolean;
/** False also for the plain objects of another realm. */
export declare const isPlain: (value: unknown) => boolean;
/** Replaces a method of this one object. `original` is bound to the receiver of the call. */
export declare function patch(object: object, name: string, replacement: (original: Method, args: unknown[], receiver: object) => unknown): void;
/** Calls back outside the promise chain, so that an exception of the callback is uncaught, as with the driver. */
export declare function callBack(results: Promise<unknown[]>, callback: Callback, ...onError: unknown[]): void;

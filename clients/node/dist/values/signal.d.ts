/** The part of AbortSignal that this package uses. */
export interface Signal {
    readonly aborted: boolean;
    readonly reason: unknown;
    addEventListener(type: 'abort', listener: () => void): void;
    removeEventListener(type: 'abort', listener: () => void): void;
}
export declare class Stop implements Signal {
    #private;
    aborted: boolean;
    reason: unknown;
    addEventListener(_: 'abort', listener: () => void): void;
    removeEventListener(_: 'abort', listener: () => void): void;
    /** Only the first call counts. */
    abort(reason?: unknown): void;
}

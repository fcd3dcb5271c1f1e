export declare class Reports {
    #private;
    readonly send: (gids: string[]) => Promise<void>;
    constructor(send: (gids: string[]) => Promise<void>);
    add(gids: readonly string[]): void;
    /** Takes the oldest of one group for a request that is about to go out. If it fails, `add` them again: reporting
     * twice is harmless. */
    take(group?: string): string[];
    flush(): Promise<void>;
    close(): Promise<void>;
}

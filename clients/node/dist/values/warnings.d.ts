export declare function warn(message: string, error?: unknown): void;

export interface KnexTransaction {
    readonly executionPromise: Promise<unknown>;
    readonly client: {
        acquireConnection(): Promise<object>;
    };
    isCompleted(): boolean;
}
export declare function deferHooks(trx: KnexTransaction): void;

/** The header, or gRPC metadata key, that carries the transaction's context. */
export declare const TRANSACTION_HEADER = "assent-transaction";
/** Stands for the gtrid in the test mode. No coordinator accepts it. */
export declare const TEST_GTRID = "test-mode";
export interface Context {
    readonly gtrid: string;
    readonly remainingMs: number;
    readonly token: string;
}
export declare const writeContext: ({ gtrid, remainingMs, token }: Context) => string;
export declare function readContext(text: unknown): Context;

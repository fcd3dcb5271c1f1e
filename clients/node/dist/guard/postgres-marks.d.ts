export declare const isMarkFailure: (error: unknown) => boolean;
export declare class PostgresMarks {
    #private;
    /** After BEGIN. */
    readonly set: string[];
    /** Before PREPARE or ROLLBACK. */
    readonly checkSame: string;
    /** After ROLLBACK: a session setting survives only if its transaction was committed. */
    readonly checkUndone: string;
}
/** For an OwnConnection. It leaves a transaction that it finds usable. */
export declare function isInTransaction(run: (sql: string) => Promise<unknown>): Promise<boolean>;

export declare const isMarkFailure: (error: unknown) => boolean;
export declare class PostgresMarks {
    readonly gid: string;
    readonly gidIsSet: boolean;
    /** `gidIsSet`: the server's statements set assent.gid themselves. */
    constructor(gid: string, gidIsSet: boolean);
    /** After BEGIN. */
    get set(): string[];
    /** Before PREPARE or ROLLBACK. */
    get checkSame(): string;
    /** After ROLLBACK: a session setting survives only if its transaction was committed. */
    get checkUndone(): string;
}
/** For an OwnConnection. It leaves a transaction that it finds usable. */
export declare function isInTransaction(run: (sql: string) => Promise<unknown>): Promise<boolean>;

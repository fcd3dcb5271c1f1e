/** The session has lost its work since `time`. A session is its resource's name, if that is known. */
type Listener = (time: number, session: unknown) => void;
export declare class Rollbacks {
    #private;
    watch(listener: Listener): void;
    /** Follows a local transaction that runs as a savepoint. */
    noteLocal(session: unknown, borrower: object, kind: 'begin' | 'commit' | 'rollback'): void;
    /** Follows the savepoints of one session. */
    noteStatement(session: unknown, sql: string, postgres: boolean): void;
}
export {};

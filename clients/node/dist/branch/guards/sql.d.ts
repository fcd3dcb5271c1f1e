import type { StatementKind } from '../../drivers/borrower.js';
export declare function classify(sql: string, postgres: boolean): StatementKind;
/** Finds the reads that the database's SERIALIZABLE does not track, as the agents do. */
export declare function whyNotSerializable(sql: string, postgres: boolean): string | undefined;
/** Weakest first. */
export declare const ISOLATION_LEVELS: string[];
/** The strongest isolation level that the text names, in any spelling. */
export declare function isolationIn(text: string): string | undefined;
export interface Modes {
    readonly isolation?: string | undefined;
    readonly readOnly?: boolean | undefined;
}
export declare function modesIn(sql: string, postgres: boolean): Modes;

export interface Syntax {
    readonly postgres: boolean;
    /** A backslash in an ordinary string escapes the next character. */
    readonly backslashEscapes: boolean;
}
export declare const WORD: string;
/**
 * Each statement as upper-case tokens separated by spaces, without comments, and with `_` for quoted text.
 * `withBlocks`: the body of a DO counts as SQL.
 */
export declare function normalize(sql: string, syntax: Syntax, withBlocks?: boolean): string[];

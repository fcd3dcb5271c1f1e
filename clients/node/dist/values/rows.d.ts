import type { Column as ColumnMessage, ResultSet, Row as RowMessage, StatementResult } from '../generated/messages.js';
import { type DateForm } from './dates.js';
export interface Column {
    readonly name: string;
    /** The database's type name: int8, BIGINT UNSIGNED, ... */
    readonly type: string;
}
export type AnyRow = Record<string, any>;
/** The result of one statement. */
export interface Result<Row = AnyRow> {
    readonly rows: Row[];
    /** How many rows were changed. */
    readonly rowsAffected: number;
    readonly columns: readonly Column[];
    /** The result sets of a CALL after the first, if there are any. Its OUT values form the last result set. */
    readonly moreResults?: readonly Result[];
}
export interface RowStream<Row = AnyRow> extends AsyncGenerator<Row, void, void> {
    /** As in Result, once all rows have been read. */
    readonly moreResults?: readonly Result[];
}
/** Returns a function that converts a row with these columns to an object. */
export declare function rowReader(columns: readonly ColumnMessage[], dates: DateForm): (row: RowMessage) => AnyRow;
export declare function readMoreResults(sets: readonly ResultSet[] | undefined, dates: DateForm): Pick<Result, 'moreResults'>;
export declare function readResult<Row>(result: StatementResult, dates: DateForm): Result<Row>;

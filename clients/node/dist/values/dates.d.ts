/** How dates and times are returned: as Date, with zoneless times read as `local` or `utc`; or as the database's
 * `text`, which keeps microseconds. */
export type DateForm = 'local' | 'utc' | 'text';
/** What no Date can hold stays text: infinity, 0000-00-00, years before our era. */
export declare function readDate(text: string, form: DateForm): Date | string;
/** With its offset on PostgreSQL, which is then right for every type; MariaDB and MySQL take none. */
export declare function writeDate(date: Date, form: DateForm, postgres: boolean): string;

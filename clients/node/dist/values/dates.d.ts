/** How dates and times are returned: as Date, with zoneless times read as `local` or `utc`; or as the database's
 * `text`, which keeps microseconds. */
export type DateForm = 'local' | 'utc' | 'text';
/** Values that a Date cannot represent remain text: infinity, 0000-00-00, and years BC. */
export declare function readDate(text: string, form: DateForm): Date | string;
/** Includes the UTC offset on PostgreSQL, which is correct for every type. MariaDB and MySQL get no offset. */
export declare function writeDate(date: Date, form: DateForm, postgres: boolean): string;

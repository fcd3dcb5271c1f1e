// The databases' text formats of dates. As in pg and mysql2, a time without a zone is interpreted in the process's time
// zone, or in UTC if requested.

/** How dates and times are returned: as Date, with zoneless times read as `local` or `utc`; or as the database's
 * `text`, which keeps microseconds. */
export type DateForm = 'local' | 'utc' | 'text';

const DAY = /(\d{4,6})-(\d\d)-(\d\d)/;
const TIME = /(?:[ T](\d\d):(\d\d):(\d\d)(?:\.(\d{1,6}))?)?/;
const OFFSET = /(?:([+-])(\d\d)(?::(\d\d))?(?::(\d\d))?)?/;
const FORM = new RegExp(`^${DAY.source}${TIME.source}${OFFSET.source}$`);

/** Values that a Date cannot represent remain text: infinity, 0000-00-00, and years BC. */
export function readDate(text: string, form: DateForm): Date | string {
  const match = form === 'text' ? null : FORM.exec(text);
  if (!match) return text;
  const part = (index: number): number => Number(match[index] ?? 0);
  const [year, month, day] = [part(1), part(2) - 1, part(3)];
  const ms = Number((match[7] ?? '').slice(0, 3).padEnd(3, '0'));
  const date = new Date(0);
  const zoned = match[8] !== undefined;
  if (zoned || form === 'utc') {
    date.setUTCFullYear(year, month, day);
    if (date.getUTCMonth() !== month) return text;
    date.setUTCHours(part(4), part(5), part(6), ms);
  } else {
    date.setFullYear(year, month, day);
    if (date.getMonth() !== month) return text;
    date.setHours(part(4), part(5), part(6), ms);
  }
  const offset = ((part(9) * 60 + part(10)) * 60 + part(11)) * 1000;
  if (zoned) date.setTime(date.getTime() - (match[8] === '-' ? -offset : offset));
  return Number.isNaN(date.getTime()) ? text : date;
}

const digits = (number: number, length = 2): string => String(number).padStart(length, '0');

/** Includes the UTC offset on PostgreSQL, which is correct for every type. MariaDB and MySQL get no offset. */
export function writeDate(date: Date, form: DateForm, postgres: boolean): string {
  // After this shift, the UTC fields are those of the requested zone.
  const offset = form === 'utc' ? 0 : -date.getTimezoneOffset();
  const moved = new Date(date.getTime() + offset * 60_000);
  const year = moved.getUTCFullYear();
  const text = `${digits(year < 1 ? 1 - year : year, 4)}-${digits(moved.getUTCMonth() + 1)}-` +
    `${digits(moved.getUTCDate())} ${digits(moved.getUTCHours())}:${digits(moved.getUTCMinutes())}:` +
    `${digits(moved.getUTCSeconds())}.${digits(moved.getUTCMilliseconds(), 3)}`;
  if (!postgres) return text;
  const [hours, minutes] = [Math.floor(Math.abs(offset) / 60), Math.abs(offset) % 60];
  return `${text}${offset < 0 ? '-' : '+'}${digits(hours)}:${digits(minutes)}${year < 1 ? ' BC' : ''}`;
}

/** The valid options of a call, each with its type. `any`: the caller checks the value. */
export type OptionTypes<Options> = Readonly<Record<keyof Options, 'string' | 'number' | 'boolean' | 'object' | 'function' | 'any'>>;
/** Unlike Array.isArray, it keeps the type of the elements. */
export declare const isArray: (value: unknown) => boolean;
export declare function checkOptions(call: string, options: unknown, known: Readonly<Record<string, string>>): void;
/** Refuses arguments after the last one, which are usually misplaced options. */
export declare function checkNoMore(usage: string, extra: readonly unknown[]): void;
export declare function checkMs(name: string, value: number, max: number): void;
declare const ISOLATIONS: readonly ['READ_COMMITTED', 'REPEATABLE_READ', 'SERIALIZABLE'];
export type Isolation = (typeof ISOLATIONS)[number];
export declare function checkIsolation(isolation: Isolation | undefined): void;
export {};

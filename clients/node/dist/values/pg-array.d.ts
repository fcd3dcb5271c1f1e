/** Reads it; each element that is not NULL goes through `element`. */
export declare function readArray(text: string, element: (text: string) => unknown): unknown[];

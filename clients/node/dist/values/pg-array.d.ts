/** Parses an array, and converts each non-NULL element with `element`. */
export declare function readArray(text: string, element: (text: string) => unknown): unknown[];

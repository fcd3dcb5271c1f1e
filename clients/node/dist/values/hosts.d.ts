export declare const parseUrl: (text: string, base?: URL) => URL | undefined;
export declare class HostList {
    #private;
    /** The option replaces the variable. */
    constructor(option: string | readonly string[] | undefined);
    get empty(): boolean;
    includes(url: URL): boolean;
}

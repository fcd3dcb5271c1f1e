export interface Pems {
    readonly ca: Buffer | undefined;
    readonly cert?: Buffer | undefined;
    readonly key?: Buffer | undefined;
}
/** `setting` is the option or variable that names the file. */
export type PemFile = readonly [setting: string, path: string | undefined];
export declare class TlsFiles {
    #private;
    /** Throws unless the files are usable. */
    constructor(ca: PemFile, cert: PemFile, key: PemFile);
    /** While the files are unusable, as in the middle of a replacement, it returns their last usable content. */
    readonly read: () => Pems;
}

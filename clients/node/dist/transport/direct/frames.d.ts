export declare const KIND: {
    readonly hello: 1;
    readonly ping: 2;
    readonly end: 3;
    readonly error: 4;
    readonly message: 5;
};
export interface Frame {
    readonly kind: number;
    readonly id: number;
    readonly payload: Buffer;
}
export declare function writeFrame({ kind, id, payload }: Frame): Buffer;
export declare class FrameReader {
    #private;
    /** Returns the frames that these bytes complete. Throws if one is too large. */
    read(chunk: Buffer): Frame[];
}

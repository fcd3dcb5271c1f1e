declare const ON_WIRE: {
    readonly '2pc': 'UNSPECIFIED';
    readonly '3pc': 'THREE_PHASE';
    readonly parallel: 'UNSPECIFIED';
};
type Name = keyof typeof ON_WIRE;
export declare const isProtocol: (name: string) => boolean;
export declare const toProtocol: (name?: Name) => typeof ON_WIRE[Name];
export {};

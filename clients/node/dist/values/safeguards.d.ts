export declare class Safeguards {
    #private;
    readonly on: boolean;
    constructor(option: boolean);
    /** Whether the rule against this hazard applies. If not, it warns of the hazard once, so the text must not vary. */
    apply(hazard: string): boolean;
}

export declare class Waiters {
    #private;
    get exhausted(): boolean;
    /** Returns the function that ends the wait. */
    add(): () => void;
}

/** One client in one process. */
export declare class Worker {
    readonly process: string;
    /** Windows has no Unix sockets that only one user can open. */
    readonly hasSiblings: boolean;
    /** The workers run the same program, so the order of creation identifies their corresponding clients. */
    readonly server: string;
}

/** One call of a framework's transaction function. `owner` is the first borrower of a connection in it. */
export interface LocalCall {
    owner?: object;
}
/** The connections of a transaction. Each layer extends this type with the members that it reads. */
export interface ScopeOwner {
    readonly suspended: boolean;
}
export interface Scope<Owner extends ScopeOwner = ScopeOwner> {
    readonly tx: {
        readonly gtrid: string;
    };
    readonly enlistments: Owner;
    readonly parent: Scope | undefined;
    /** Outermost first. */
    readonly localCalls: readonly LocalCall[];
}
export declare const inScope: <T>(tx: Scope["tx"], enlistments: ScopeOwner, work: () => T) => T;
export declare function inLocalCall<T>(work: () => T): T;
/** The innermost enclosing scope that matches. */
export declare function findScope<Owner extends ScopeOwner>(matches: (owner: Owner) => boolean): Scope<Owner> | undefined;
export declare const nestedTransaction: ({ tx }: Scope) => Error;
/** A socket keeps the scope in which it was opened, so pools must always be called through this function. */
export declare const unscoped: <T>(work: () => T) => T;
/** Runs `work` outside the current transaction: its statements use other connections and commit independently. */
export declare const outside: <T>(work: () => T | PromiseLike<T>) => Promise<T>;
export declare const currentScope: () => Scope | undefined;

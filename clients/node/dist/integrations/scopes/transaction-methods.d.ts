import type { Framework } from './frameworks.js';
/** One call of such a method. */
export interface Call {
    /** The application's function, if it has passed one. */
    readonly work: unknown;
    /** As in `transactionOptions`. */
    readonly options?: unknown;
    /** The object on which it was made, if that may be derived from the wrapped one. */
    readonly receiver?: object;
    /** The transaction object in which Sequelize is to set a savepoint. */
    readonly parent?: object | undefined;
    /** Makes the call, with this function. */
    readonly proceed: (work: unknown) => unknown;
}
type Wrap = (object: object, route: (call: Call) => unknown) => void;
/** Prisma sends the arrays of one tick in the context of that tick's first call, which may be another request's. From
 * now on each has a tick of its own. */
export declare function isolatePrismaArrays(): void;
/** For each framework: how to wrap an instance, and how to wrap its transaction object. */
export declare const METHODS: Readonly<Record<Framework['kind'], {
    readonly source?: Wrap;
    readonly transaction?: Wrap;
}>>;
export {};

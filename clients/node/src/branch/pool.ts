// The interface through which a transaction uses a connection pool or a framework. The integrations implement it.
import type {Isolation} from '../values/options.js';

export interface EnlistOptions {
  /** PostgreSQL: the connection's role, if it differs from the agent's. The agent checks
   * that it can finish that role's prepared transactions. */
  role?: string;
  /** Default: the level of the framework or the session. */
  isolation?: Isolation;
  /** Enforced by the database. Default: the mode of the session. */
  readOnly?: boolean;
}

export interface Lease {
  readonly connection: object;
  /** `closed`: the pool must not lend the connection again. */
  release(closed: boolean): unknown;
}

export interface Pool {
  /** Set by `client.attach`, for each client: its transactions enlist the pool at first use. */
  readonly attachments: Map<object, {readonly resource: string; readonly options: EnlistOptions}>;
  /** Checks out a real connection. */
  readonly lease: () => Promise<Lease>;
  /** Whether a checkout is waiting for a connection that is in use. */
  readonly isExhausted: () => boolean;
  /** Describes the application's code that runs in `lease`, if any. */
  readonly checkoutHook: () => string | undefined;
  /** The default level that the framework is configured with. */
  readonly isolation?: string | undefined;
}

/** Undefined if `source` is neither a pool nor a framework instance. */
export type PoolOf = (source: unknown) => Pool | undefined;

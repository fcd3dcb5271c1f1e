// Wraps the documented methods with which an application begins a transaction or a savepoint of its framework.
import {can, patch} from '../../values/patch.js';
import {nextTurn} from '../../values/timers.js';
import type {Framework} from './frameworks.js';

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

const workFirst = (method: string): Wrap => (object, route) => {
  // Knex defines its methods as read-only.
  if (typeof object === 'function') Object.defineProperty(object, method, {writable: true});
  patch(object, method, (original, [work, options]) =>
    route({work, options, proceed: (one) => original(one, options)}));
};

let isolatesArrays = false;

/** Prisma sends the arrays of one tick in the context of that tick's first call, which may be another request's. From
 * now on each has a tick of its own. */
export function isolatePrismaArrays(): void { isolatesArrays = true; }

const prisma: Wrap = (db, route) => {
  patch(db, '$transaction', (original, [work, options], receiver) => {
    if (!can(receiver, '$connect')) return original(work, options);  // The client of a transaction inherits it.
    if (typeof work === 'function') return route({work, options, receiver, proceed: (one) => original(one, options)});
    return isolatesArrays ? nextTurn().then(() => original(work, options)) : original(work, options);
  });
};

const KYSELY_OPTIONS = Object.entries({setIsolationLevel: 'isolationLevel', setAccessMode: 'accessMode'});

const kysely: Wrap = (db, route) => {
  const wrap = (builder: object, options: object): object => {
    for (const [method, option] of KYSELY_OPTIONS) {
      patch(builder, method, (original, [value]) => wrap(original(value) as object, {...options, [option]: value}));
    }
    patch(builder, 'execute', (original, [work]) => route({work, options, proceed: original}));
    return builder;
  };
  for (const method of ['transaction', 'startTransaction']) {
    patch(db, method, (original) => wrap(original() as object, {}));
  }
};

const mikroOrm: Wrap = (em, route) => {
  patch(em, 'transactional', (original, [work, options]) => {
    const {propagation = 'nested'} = (options ?? {}) as {propagation?: string};
    const proceed = (one: unknown): unknown => original(one, options);
    return propagation === 'nested' ? route({work, options, proceed}) : proceed(work);
  });
};

const sequelize: Wrap = (db, route) => {
  patch(db, 'transaction', (original, args) => {
    const [options, work] = typeof args[0] === 'function' ? [undefined, args[0]] : args;
    const parent = (options as {transaction?: object} | undefined)?.transaction ?? undefined;
    return route({work, options, parent, proceed: (one) => original(options, one)});
  });
};

const entityManager: Wrap = (manager, route) => {
  patch(manager, 'transaction', (original, args) => {
    const level = typeof args[0] === 'function' ? [] : args.slice(0, 1);  // It may be undefined.
    const options = {isolationLevel: level[0]};
    return route({work: args[level.length], options, proceed: (one) => original(...level, one)});
  });
};

const typeorm: Wrap = (db, route) => {
  entityManager((db as {manager?: object}).manager ?? db, route);
  const runners = new WeakSet();  // The drivers of SQLite return the same one each time.
  patch(db, 'createQueryRunner', (create, args) => {
    const runner = create(...args) as {readonly isTransactionActive: boolean};
    if (runners.has(runner)) return runner;
    runners.add(runner);
    patch(runner, 'startTransaction', (original, [level]) =>
      runner.isTransactionActive ? original(level) : route({work: undefined, proceed: () => original(level)}));
    return runner;
  });
};

/** For each framework: how to wrap an instance, and how to wrap its transaction object. */
export const METHODS: Readonly<Record<Framework['kind'], {readonly source?: Wrap; readonly transaction?: Wrap}>> = {
  'prisma': {source: prisma, transaction: workFirst('$transaction')},
  'mikro-orm': {source: mikroOrm, transaction: mikroOrm},
  'kysely': {source: kysely},
  'sequelize': {source: sequelize},
  'typeorm': {source: typeorm, transaction: entityManager},
  'knex': {source: workFirst('transaction'), transaction: workFirst('transaction')},
  'drizzle': {source: workFirst('transaction'), transaction: workFirst('transaction')},
  'driver': {},
};

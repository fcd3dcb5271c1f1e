"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.METHODS = void 0;
exports.isolatePrismaArrays = isolatePrismaArrays;
// Wraps the documented methods with which an application begins a transaction or a savepoint of its framework.
const patch_js_1 = require("../../values/patch.js");
const timers_js_1 = require("../../values/timers.js");
const workFirst = (method) => (object, route) => {
    // Knex defines its methods as read-only.
    if (typeof object === 'function')
        Object.defineProperty(object, method, { writable: true });
    (0, patch_js_1.patch)(object, method, (original, [work, options]) => route({ work, options, proceed: (one) => original(one, options) }));
};
let isolatesArrays = false;
/** Prisma sends the arrays of one tick in the context of that tick's first call, which may be another request's. From
 * now on each has a tick of its own. */
function isolatePrismaArrays() { isolatesArrays = true; }
const prisma = (db, route) => {
    (0, patch_js_1.patch)(db, '$transaction', (original, [work, options], receiver) => {
        if (!(0, patch_js_1.can)(receiver, '$connect'))
            return original(work, options); // The client of a transaction inherits it.
        if (typeof work === 'function')
            return route({ work, options, receiver, proceed: (one) => original(one, options) });
        return isolatesArrays ? (0, timers_js_1.nextTurn)().then(() => original(work, options)) : original(work, options);
    });
};
const KYSELY_OPTIONS = Object.entries({ setIsolationLevel: 'isolationLevel', setAccessMode: 'accessMode' });
const kysely = (db, route) => {
    const wrap = (builder, options) => {
        for (const [method, option] of KYSELY_OPTIONS) {
            (0, patch_js_1.patch)(builder, method, (original, [value]) => wrap(original(value), { ...options, [option]: value }));
        }
        (0, patch_js_1.patch)(builder, 'execute', (original, [work]) => route({ work, options, proceed: original }));
        return builder;
    };
    for (const method of ['transaction', 'startTransaction']) {
        (0, patch_js_1.patch)(db, method, (original) => wrap(original(), {}));
    }
};
const mikroOrm = (em, route) => {
    (0, patch_js_1.patch)(em, 'transactional', (original, [work, options]) => {
        const { propagation = 'nested' } = (options ?? {});
        const proceed = (one) => original(one, options);
        return propagation === 'nested' ? route({ work, options, proceed }) : proceed(work);
    });
};
const sequelize = (db, route) => {
    (0, patch_js_1.patch)(db, 'transaction', (original, args) => {
        const [options, work] = typeof args[0] === 'function' ? [undefined, args[0]] : args;
        const parent = options?.transaction ?? undefined;
        return route({ work, options, parent, proceed: (one) => original(options, one) });
    });
};
const entityManager = (manager, route) => {
    (0, patch_js_1.patch)(manager, 'transaction', (original, args) => {
        const level = typeof args[0] === 'function' ? [] : args.slice(0, 1); // It may be undefined.
        const options = { isolationLevel: level[0] };
        return route({ work: args[level.length], options, proceed: (one) => original(...level, one) });
    });
};
const typeorm = (db, route) => {
    entityManager(db.manager ?? db, route);
    const runners = new WeakSet(); // The drivers of SQLite return the same one each time.
    (0, patch_js_1.patch)(db, 'createQueryRunner', (create, args) => {
        const runner = create(...args);
        if (runners.has(runner))
            return runner;
        runners.add(runner);
        (0, patch_js_1.patch)(runner, 'startTransaction', (original, [level]) => runner.isTransactionActive ? original(level) : route({ work: undefined, proceed: () => original(level) }));
        return runner;
    });
};
/** For each framework: how to wrap an instance, and how to wrap its transaction object. */
exports.METHODS = {
    'prisma': { source: prisma, transaction: workFirst('$transaction') },
    'mikro-orm': { source: mikroOrm, transaction: mikroOrm },
    'kysely': { source: kysely },
    'sequelize': { source: sequelize },
    'typeorm': { source: typeorm, transaction: entityManager },
    'knex': { source: workFirst('transaction'), transaction: workFirst('transaction') },
    'drizzle': { source: workFirst('transaction'), transaction: workFirst('transaction') },
    'driver': {},
};

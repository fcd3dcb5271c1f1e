// Generates small Prisma applications from a seed, and interprets them. A program is a list of concurrent requests.
// Each request has its own ids, so that the result does not depend on timing.

export const TABLES = ['items', 'others'];
export const ALL_STEPS = ['create', 'create', 'batch', 'find', 'peek', 'update', 'list', 'meet', 'meet', 'parallel',
  'nested', 'nested', 'cleanup', 'call', 'swallow', 'duplicate'];

const REQUESTS = 4;
const IDS = 100;
const CALL_IDS = REQUESTS * IDS;

/** Rows that separate the ids of sessions, so that InnoDB's gap locks block no other session. */
export const FENCES = Array.from({length: 2 * REQUESTS}, (_, index) => (index + 1) * IDS - 1);

/** @type {(seed: number, kinds: string[]) => {steps: object[], throws: boolean}[]} */
export function generate(seed, kinds) {
  let state = Math.imul(seed, 0x9e3779b1) || 1;
  const below = (n) => {
    state ^= state << 13;
    state ^= state >>> 17;
    state ^= state << 5;
    return (state >>> 0) % n;
  };
  const pick = (list) => list[below(list.length)];
  // Request 0 always throws, so no other request may ever see its rows.
  return Array.from({length: REQUESTS}, (_, request) => {
    let next = request * IDS;
    const step = (kind, depth, table = pick(TABLES)) => {
      const block = (from) => Array.from({length: 1 + below(3)}, () => step(pick(from), depth + 1));
      const simple = kinds.filter((one) => ['create', 'batch', 'find', 'update', 'list'].includes(one));
      const old = request * IDS + below(next - request * IDS + 1);
      switch (kind) {
        case 'create': case 'batch': return {kind, table, id: next++};
        case 'find': case 'update': return {kind, table, id: old};
        case 'list': return {kind, table, id: request * IDS};
        case 'peek': return {kind, table, id: request === 0 ? old : below(3)};
        case 'duplicate': return {kind, table, id: next++};
        case 'swallow': return {kind, table: 'items', id: next++};
        case 'parallel': return {kind, steps: [1, 2, 3].map(() => step('create', depth + 1))};
        case 'call': return {kind, id: CALL_IDS + next++};
        case 'cleanup': return {kind, steps: block([...simple, 'duplicate']), last: step('create', depth + 1)};
        case 'nested':
          return {kind, throws: below(2) === 0, steps: block([...simple, 'duplicate', ...depth < 2 ? [kind] : []])};
        default: return {kind};
      }
    };
    const steps = Array.from({length: 3 + below(5)}, () => step(pick(kinds), 0));
    return {steps: [step('create', 0, 'items'), ...steps], throws: request === 0 || below(4) === 0};
  });
}

/** Lets the unfinished requests continue in the same tick, in which Prisma batches their calls. */
function meeting(count) {
  const waiting = [];
  const check = () => { if (waiting.length === count) for (const resume of waiting.splice(0)) resume(); };
  return {
    meet: () => new Promise((resume) => { check(waiting.push(resume)); }),
    leave: () => { check(--count); },
  };
}

/** The default way to run a block: Prisma's savepoints. */
export const inSavepoints = ({items, others}, work) => items.$transaction((inner) => items === others ?
  work({items: inner, others: inner}) : others.$transaction((second) => work({items: inner, others: second})));

const typeOf = (error) => `${error.name} ${error.code ?? ''}`;
const decline = () => { throw new RangeError('declined'); };

async function perform(steps, dbs, request) {
  for (const step of steps) {
    const {kind, table, id} = step;
    const create = () => dbs[table][table].create({data: {id, n: 0}});
    const result = await {
      create,
      // On a transaction's client, Prisma runs an array in another transaction, which commits independently.
      batch: () => dbs[table].$connect ? dbs[table].$transaction([create()]).then(([row]) => row) : create(),
      find: () => dbs[table][table].findUnique({where: {id}}),
      peek: () => dbs[table][table].findUnique({where: {id}}),
      update: () => dbs[table][table].updateMany({where: {id}, data: {n: {increment: 1}}}),
      list: () => dbs[table][table].findMany({where: {id: {gte: id, lt: id + IDS}}, orderBy: {id: 'asc'}}),
      duplicate: () => create().then(create),
      swallow: () => create().then(create).catch((error) => {
        request.swallowed = true;
        return typeOf(error);
      }),
      meet: request.meet,
      call: () => request.call(async (db = dbs.others) => db.others.create({data: {id, n: 0}})),
      parallel: async () => {
        const results = await Promise.allSettled(step.steps.map((one) => perform([one], dbs, {log: []})));
        for (const {reason} of results) if (reason) throw reason;
      },
      cleanup: () => perform(step.steps, dbs, request).finally(() => perform([step.last], dbs, request)),
      nested: () => request.nest(dbs,
        (inner) => perform(step.steps, inner, request).then(() => step.throws && decline()), request.blocks++)
        .catch(typeOf),
    }[kind]();
    request.log.push(result);
  }
}

/**
 * Runs the requests concurrently, and returns what each has seen. `transaction(work)` calls `work(dbs, call)` with a
 * Prisma client for each table, and optionally a function that runs its argument in another service.
 * `nest(dbs, work, number)` runs a request's block with that number.
 * @type {(program: object[], transaction: Function, nest?: Function) =>
 *   Promise<{log: unknown[], end: string, swallowed?: true}[]>}
 */
export function interpret(program, transaction, nest = inSavepoints) {
  const {meet, leave} = meeting(program.length);
  return Promise.all(program.map(async ({steps, throws}) => {
    const request = {log: [], meet, nest, blocks: 0};
    const end = await transaction(async (dbs, call = (work) => work()) => {
      await perform(steps, dbs, Object.assign(request, {call})).finally(leave);
      if (throws) decline();
    }).then(() => 'committed', typeOf);
    return {log: request.log, end, swallowed: request.swallowed};
  }));
}

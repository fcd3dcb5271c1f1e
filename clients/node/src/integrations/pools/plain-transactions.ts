// Tracks the transactions that a framework or a driver runs outside any scope, so that a scope can detect that it
// begins inside one. Each marks the asynchronous context of the code that has begun it.
import {classify, defaultSyntax} from '../../branch/guards/sql.js';
import type {Driver} from '../../drivers/driver.js';
import {can, type Method} from '../../values/patch.js';
import {currentMark, setMark, withMark} from '../../values/scope.js';

/** By connection: the transactions that have sent BEGIN, and neither COMMIT nor ROLLBACK. */
const begun = new Map<Driver, PlainTransaction>();

// A closed connection no longer reports its ROLLBACK.
const isClosed = (driver: Driver): boolean => driver.interceptsAll?.() === false;

class PlainTransaction {
  /** Set by its BEGIN. */
  driver: Driver | undefined;
  /** The framework is in the application's function. */
  running = false;
  readonly #parent: PlainTransaction | undefined;

  /** `manual`: the application ends it by a call, so nothing limits its mark to the code inside it. Such a mark does
   * not keep the previous one, which may be that of a concurrent task. */
  constructor(readonly manual: boolean) {
    const enclosing = (currentMark() as PlainTransaction | undefined)?.innermostOpen;
    this.#parent = manual && enclosing?.manual ? enclosing.#parent : enclosing;
  }

  get innermostOpen(): PlainTransaction | undefined {
    const {driver} = this;
    const open = this.running || (driver && begun.get(driver) === this && !isClosed(driver));
    return open ? this : this.#parent?.innermostOpen;
  }
}

export const inPlainTransaction = (): boolean =>
  (currentMark() as PlainTransaction | undefined)?.innermostOpen !== undefined;

export const hasPlainTransactions = (): boolean => [...begun.keys()].some((driver) => !isClosed(driver));

/** `begin` starts the framework's transaction around the function that it receives. */
export function runPlainTransaction(work: Method, begin: (work: Method) => unknown): unknown {
  const plain = new PlainTransaction(false);
  const end = (): void => { plain.running = false; };
  return withMark(plain, () => begin((...args) => {
    let result;
    plain.running = true;
    try {
      result = withMark(plain, () => work(...args));  // The framework's own calls may have replaced the mark.
    } finally {
      if (!can(result, 'then')) end();
    }
    return can(result, 'then') ? Promise.resolve(result).finally(end) : result;
  }));
}

/** Call it synchronously from the application's call that begins a transaction without a function. */
export function expectManualTransaction(): PlainTransaction {
  const plain = new PlainTransaction(true);
  setMark(plain);
  return plain;
}

export function notePlainStatement(driver: Driver, sql: string): void {
  if (!/^\s*(BEGIN|START|COMMIT|END|ROLLBACK|ABORT|\/\*|--)/i.test(sql)) return;
  const kind = classify(sql, defaultSyntax(driver.family === 'pg'));
  // A text with several statements counts by its first and its last.
  const several = kind === 'forbidden';
  if (kind === 'commit' || kind === 'rollback' || (several && /\b(COMMIT|END|ROLLBACK|ABORT)[\s;]*$/i.test(sql))) {
    begun.delete(driver);
  } else if (kind === 'begin' || (several && /^\s*(BEGIN|START)/i.test(sql))) {
    for (const other of begun.keys()) if (isClosed(other)) begun.delete(other);
    const marked = currentMark() as PlainTransaction | undefined;
    const plain = marked && !marked.driver ? marked : expectManualTransaction();
    plain.driver = driver;
    begun.set(driver, plain);
  }
}

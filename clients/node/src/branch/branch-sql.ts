// Combines the server's statements for a branch with this client's checks. Each text that it returns is one round trip.
import type {Driver} from '../drivers/driver.js';
import {BranchStatements} from '../generated/messages.js';
import type {Modes} from './guards/sql.js';
import {PostgresMarks} from './postgres-marks.js';

export interface Registered {
  readonly gid: string;
  readonly kind: string;
  readonly statements?: BranchStatements | undefined;
}

export class BranchSql {
  readonly given: BranchStatements;
  readonly postgres: boolean;
  readonly marks: PostgresMarks | undefined;
  /** MariaDB: one statement checks the session and the server, and ends and prepares the branch. */
  readonly compound: boolean;
  /** Across databases: the server's statements set the level, and order the commit. */
  readonly serializable: boolean;

  constructor({gid, kind, statements}: Registered, readonly family: Driver['family']) {
    const {mark, prepare, prepareTells} = this.given = statements ?? BranchStatements.decode(Buffer.alloc(0));
    this.postgres = kind === 'postgresql';
    this.compound = kind === 'mariadb' && mark !== '';
    this.serializable = this.given.begin.some((sql) => sql.includes('ISOLATION LEVEL SERIALIZABLE'));
    // Unlike XA PREPARE, this statement does not check which transaction it prepares.
    if (prepare.at(-1)?.startsWith('PREPARE TRANSACTION')) this.marks = new PostgresMarks(gid, prepareTells);
  }

  begin({isolation, readOnly}: Modes): readonly string[] {
    const modes = [isolation && `ISOLATION LEVEL ${isolation}`, readOnly && 'READ ONLY'].filter(Boolean).join(', ');
    const set = modes && !this.serializable ? [`SET TRANSACTION ${modes}`] : [];
    const {begin, tag} = this.given;
    const statements = this.postgres ? [...begin, ...set, ...this.marks?.set ?? []] : [...set, ...begin];
    return this.#combine([...statements, ...tag]);
  }

  /** The last text is the one that prepares. */
  prepare(): readonly string[] {
    const {mark, prepare} = this.given;
    if (mark) return this.#combine(prepare);
    return this.#combine([...this.marks ? [this.marks.checkSame] : [], ...this.#onlyOnPrimary(prepare)]);
  }

  /** Instead of a compound statement that has refused a session without its mark. */
  prepareUnmarked(): readonly string[] {
    const {abandon, commit} = this.given;
    return this.#onlyOnPrimary([...abandon.slice(0, -1), commit.replace('XA COMMIT', 'XA PREPARE')]);
  }

  commit(): readonly string[] {
    const texts = this.#onlyOnPrimary([this.given.commit]);
    return this.compound && texts.length > 1 ? [`BEGIN NOT ATOMIC ${texts.join('; ')}; END`] : texts;
  }

  rollback(): readonly string[] { return this.#onlyOnPrimary([this.given.rollback]); }

  /** A demoted MySQL or MariaDB still executes XA statements, which the new primary never sees. */
  #onlyOnPrimary(statements: readonly string[]): readonly string[] {
    const {checkPrimary} = this.given;
    if (this.postgres || !checkPrimary) return statements;
    return [...statements.slice(0, -1), checkPrimary, ...statements.slice(-1)];
  }

  /** pg sends several statements in one round trip. */
  #combine(statements: readonly string[]): readonly string[] {
    return this.family === 'pg' ? [statements.join('; ')] : statements;
  }
}

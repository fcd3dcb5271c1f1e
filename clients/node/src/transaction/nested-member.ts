// One database transaction of a nested scope. The framework runs it as a transaction of its own, on the connection
// that the enclosing transaction has, or then gets, for that resource.
import {classifyUnshared, isolationIn} from '../branch/guards/sql.js';
import type {Level} from '../branch/level.js';
import {CallSession} from '../branch/parked/call-session.js';
import type {Pool} from '../branch/pool.js';
import type {Savepoints} from '../branch/savepoints.js';
import type {Operation} from '../drivers/borrower.js';
import {makeHandle} from '../drivers/handle.js';
import {AssentError, invalid} from '../values/errors.js';
import type {Enlistments} from './enlistments.js';
import {fail, Member, succeed} from './member.js';

export const otherModes = (resource: string): AssentError => invalid('scope: a nested scope cannot change the ' +
  `isolation level or the access mode of ${resource}: set transactionOptions in the first scope that names it`);

export class NestedMember extends Member {
  /** No earlier scope has named the resource. */
  #first = false;

  /** `hasOptions`: the application has passed `transactionOptions` for the resource. */
  constructor(resource: string, enlistments: Enlistments, readonly level: Level, readonly hasOptions: boolean) {
    super(resource, enlistments, false);
  }

  override start(): void {
    super.start();
    const {branch, modes} = this;
    if (!branch) return;
    const outermost = this.enlistments.servesRequest && !this.level.parent;
    const setsModes = outermost && branch instanceof CallSession ? branch.enterScope(this.level) :
      this.#first && (!branch.guard.used || branch.parked);
    if (setsModes) {
      branch.setModes(modes);
    } else if (this.hasOptions) {
      const isolation = isolationIn(modes.isolation ?? '') ?? branch.isolation;
      if (isolation !== branch.isolation || (modes.readOnly && !branch.modes.readOnly)) throw otherModes(this.resource);
    }
  }

  protected override async checkOut(pool: Pool): Promise<object> {
    const {resource, enlistments} = this;
    if (enlistments.refusesMember(resource)) {
      throw invalid(`scope: the enclosing transaction already uses ${resource} through an attached source, an ` +
        'enlisted connection or tx.execute: use scopes for all its statements');
    }
    this.#first = !enlistments.members.has(resource);
    const savepoints = await this.waitFor(pool, enlistments.shareMember(resource, pool));
    const {held, guard} = savepoints.branch;
    if (held.source !== pool) {
      throw invalid(`scope: the enclosing transaction uses another pool for ${resource}, whose sessions may have ` +
        'another role or schema: pass a source on the same pool');
    }
    return makeHandle(held.driver.connection, {
      localCalls: [], readOnly: false,
      submit: (operation) => { this.#submit(operation, savepoints); },
      // Some frameworks discard the connection after a failed COMMIT, but the enclosing transaction still needs it.
      release: (discard) => { if (discard && !this.over) guard.main.release(true); },
      abort: (why) => { if (!this.over) guard.main.abort(why); },
    });
  }

  #submit(operation: Operation, savepoints: Savepoints): void {
    const {branch} = savepoints;
    const {guard, postgres, state} = branch;
    const kind = operation.kind ?? classifyUnshared(operation.sql, postgres);
    const opening = this.stage === 'opening';
    if (opening && (kind === 'begin' || kind === 'set-transaction')) {
      this.noteModes(operation.sql, postgres);
      if (kind === 'begin') this.branch = branch;
      succeed(operation);
    } else if (kind === 'commit' && this.stage === 'returned') {
      this.commit(operation);
    } else if (kind === 'rollback' && !(this.stage === 'running' && guard.inLocalTransaction)) {
      if (this.stage === 'running') this.level.fail(invalid(`the transaction on ${this.resource} was rolled back`));
      this.over = true;
      succeed(operation);
    } else if (this.over || this.level.ended || this.stage === 'dropped') {
      const error = new AssentError('NOT_ACTIVE', `a statement on ${this.resource} came after the end of its nested ` +
        "scope, and was not run: await it in the scope's function", {gtrid: state.gtrid});
      // The task's earlier statements must not commit without this one.
      if (this.stage === 'returned' && !this.level.failure && !state.ended) state.doom('CLIENT_ROLLBACK', error);
      fail(operation, error);
    } else if (opening && !this.branch && !guard.used && !state.ended) {
      this.setUp(operation, branch, () => { savepoints.submit({...operation, kind}, this.level); });
    } else {
      savepoints.submit({...operation, kind}, this.level);
    }
  }
}

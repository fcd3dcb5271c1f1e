"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.NestedMember = exports.otherModes = void 0;
// One database transaction of a nested scope. The framework runs it as a transaction of its own, on the connection
// that the enclosing transaction has, or then gets, for that resource.
const sql_js_1 = require("../branch/guards/sql.js");
const call_session_js_1 = require("../branch/parked/call-session.js");
const handle_js_1 = require("../drivers/handle.js");
const errors_js_1 = require("../values/errors.js");
const member_js_1 = require("./member.js");
const otherModes = (resource) => (0, errors_js_1.invalid)('scope: a nested scope cannot change the ' +
    `isolation level or the access mode of ${resource}: set transactionOptions in the first scope that names it`);
exports.otherModes = otherModes;
class NestedMember extends member_js_1.Member {
    level;
    hasOptions;
    /** No earlier scope has named the resource. */
    #first = false;
    /** `hasOptions`: the application has passed `transactionOptions` for the resource. */
    constructor(resource, enlistments, level, hasOptions) {
        super(resource, enlistments, false);
        this.level = level;
        this.hasOptions = hasOptions;
    }
    start() {
        super.start();
        const { branch, modes } = this;
        if (!branch)
            return;
        const outermost = this.enlistments.servesRequest && !this.level.parent;
        const setsModes = outermost && branch instanceof call_session_js_1.CallSession ? branch.enterScope(this.level) :
            this.#first && (!branch.guard.used || branch.parked);
        if (setsModes) {
            branch.setModes(modes);
        }
        else if (this.hasOptions) {
            const isolation = (0, sql_js_1.isolationIn)(modes.isolation ?? '') ?? branch.isolation;
            if (isolation !== branch.isolation || (modes.readOnly && !branch.modes.readOnly))
                throw (0, exports.otherModes)(this.resource);
        }
    }
    async checkOut(pool) {
        const { resource, enlistments } = this;
        if (enlistments.refusesMember(resource)) {
            throw (0, errors_js_1.invalid)(`scope: the enclosing transaction already uses ${resource} through an attached source, an ` +
                'enlisted connection or tx.execute: use scopes for all its statements');
        }
        this.#first = !enlistments.members.has(resource);
        const savepoints = await this.waitFor(pool, enlistments.shareMember(resource, pool));
        const { held, guard } = savepoints.branch;
        if (held.source !== pool) {
            throw (0, errors_js_1.invalid)(`scope: the enclosing transaction uses another pool for ${resource}, whose sessions may have ` +
                'another role or schema: pass a source on the same pool');
        }
        return (0, handle_js_1.makeHandle)(held.driver.connection, {
            localCalls: [], readOnly: false,
            submit: (operation) => { this.#submit(operation, savepoints); },
            // Some frameworks discard the connection after a failed COMMIT, but the enclosing transaction still needs it.
            release: (discard) => { if (discard && !this.over)
                guard.main.release(true); },
            abort: (why) => { if (!this.over)
                guard.main.abort(why); },
        });
    }
    #submit(operation, savepoints) {
        const { branch } = savepoints;
        const { guard, postgres, state } = branch;
        const kind = operation.kind ?? (0, sql_js_1.classifyUnshared)(operation.sql, postgres);
        const opening = this.stage === 'opening';
        if (opening && (kind === 'begin' || kind === 'set-transaction')) {
            this.noteModes(operation.sql, postgres);
            if (kind === 'begin')
                this.branch = branch;
            (0, member_js_1.succeed)(operation);
        }
        else if (kind === 'commit' && this.stage === 'returned') {
            this.commit(operation);
        }
        else if (kind === 'rollback' && !(this.stage === 'running' && guard.inLocalTransaction)) {
            if (this.stage === 'running')
                this.level.fail((0, errors_js_1.invalid)(`the transaction on ${this.resource} was rolled back`));
            this.over = true;
            (0, member_js_1.succeed)(operation);
        }
        else if (this.over || this.level.ended || this.stage === 'dropped') {
            const error = new errors_js_1.AssentError('NOT_ACTIVE', `a statement on ${this.resource} came after the end of its nested ` +
                "scope, and was not run: await it in the scope's function", { gtrid: state.gtrid });
            // The task's earlier statements must not commit without this one.
            if (this.stage === 'returned' && !this.level.failure && !state.ended)
                state.doom('CLIENT_ROLLBACK', error);
            (0, member_js_1.fail)(operation, error);
        }
        else if (opening && !this.branch && !guard.used && !state.ended) {
            this.setUp(operation, branch, () => { savepoints.submit({ ...operation, kind }, this.level); });
        }
        else {
            savepoints.submit({ ...operation, kind }, this.level);
        }
    }
}
exports.NestedMember = NestedMember;

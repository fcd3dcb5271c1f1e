"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.fail = exports.succeed = exports.Member = void 0;
exports.send = send;
const connections_js_1 = require("../branch/connections.js");
const sql_js_1 = require("../branch/guards/sql.js");
const local_sql_js_1 = require("../branch/local-sql.js");
const own_branch_js_1 = require("../branch/own-branch.js");
const handle_js_1 = require("../drivers/handle.js");
const errors_js_1 = require("../values/errors.js");
const patch_js_1 = require("../values/patch.js");
const timers_js_1 = require("../values/timers.js");
class Member {
    resource;
    enlistments;
    keepsConnection;
    stage = 'opening';
    /** Set by the framework's BEGIN. */
    branch;
    /** The pool from which it has asked for a connection, as long as it has not received one. */
    waitsFor;
    modes = {};
    /** The framework's COMMIT or ROLLBACK has returned. */
    over = false;
    #statements = new local_sql_js_1.FrameworkStatements();
    #lending = false;
    #savepoints;
    /** In a call to a parking, which owns the connection. */
    #resumed;
    #committing = Promise.withResolvers();
    #verdict = Promise.withResolvers();
    /** `keepsConnection`: the framework's hooks may use the connection after the transaction, until they release it. */
    constructor(resource, enlistments, keepsConnection) {
        this.resource = resource;
        this.enlistments = enlistments;
        this.keepsConnection = keepsConnection;
    }
    /** True when the framework has flushed its changes and has sent COMMIT. False if its call has ended before. */
    get committing() { return this.#committing.promise; }
    /** The framework's call has ended. */
    finish() { this.#committing.resolve(false); }
    /** The framework has called its callback. */
    start() { this.stage = 'running'; }
    /** Lets that COMMIT succeed, or fail with `error`. Only the first call counts. */
    settle(error) { this.#verdict.resolve(error); }
    /** Serves the framework's checkout. Undefined: it is another checkout, such as one of a hook. */
    lend(pool) {
        if (this.#lending || this.stage !== 'opening')
            return undefined;
        this.#lending = true;
        return this.checkOut(pool).catch((error) => {
            this.#lending = false;
            throw error;
        });
    }
    async waitFor(pool, connection) {
        this.waitsFor = pool;
        const received = await connection;
        this.waitsFor = undefined;
        return received;
    }
    async checkOut(pool) {
        const released = this.keepsConnection ? Promise.withResolvers() : undefined;
        let lent = true;
        const lease = async () => {
            const real = await pool.lease();
            return { connection: real.connection, release: (closed) => closed || !this.branch ?
                    real.release(closed) : released?.promise.then(() => real.release(false)) };
        };
        const { signal } = this.enlistments.state;
        const lender = released ? { ...pool, lease } : pool;
        const { call } = this.enlistments;
        const resumed = this.#resumed = call && await this.waitFor(pool, call.session(this.resource, pool));
        const held = resumed?.held ??
            await this.waitFor(pool, connections_js_1.Held.take(this.resource, pool, lender, Infinity, signal, 'later'));
        const release = (discard) => {
            if (!lent)
                return;
            lent = false;
            released?.resolve(undefined);
            if (this.branch?.held === held) {
                this.branch.guard.main.release(discard);
                return;
            }
            this.#lending = false;
            if (resumed) {
                resumed.guard.main.release(discard);
                return;
            }
            if (discard)
                held.close();
            held.release();
        };
        const borrower = {
            localCalls: [], readOnly: false, release,
            submit: (operation) => {
                if (this.#savepoints?.branch.held !== held)
                    this.#beforeBegin(operation, held, lent ? release : undefined);
                else
                    this.#inside(operation, this.#savepoints, lent && this.keepsConnection);
            },
            abort: (why) => {
                if (this.branch?.held === held)
                    this.branch.guard.main.abort(why);
                release(true);
            },
        };
        return (0, handle_js_1.makeHandle)(held.driver.connection, borrower);
    }
    /** `release` is unset once the connection is back in its pool. */
    #beforeBegin(operation, held, release) {
        const postgres = held.driver.family === 'pg';
        const kind = operation.kind ?? (0, sql_js_1.classifyUnshared)(operation.sql, postgres);
        if (!release || this.enlistments.state.ended || this.stage === 'dropped') {
            release?.(); // Not every framework does so after a failed BEGIN.
            (0, exports.fail)(operation, new errors_js_1.AssentError('NOT_ACTIVE', `${this.resource}: the connection is no longer checked out`));
        }
        else if (kind === 'begin' || kind === 'set-transaction') {
            this.noteModes(operation.sql, postgres);
            this.#statements.note(kind, operation.sql);
            if (kind === 'begin') {
                const { enlistments } = this;
                const branch = this.branch = this.#resumed ?? enlistments.newMember(this.resource, held);
                this.#savepoints = enlistments.addMember(branch, this.modes);
                const ordinary = !postgres && enlistments.promotion?.ordinary;
                if (ordinary && branch instanceof own_branch_js_1.OwnBranch)
                    branch.useInsteadOfXa(this.#statements);
            }
            (0, exports.succeed)(operation);
        }
        else if (this.#resumed) {
            const { guard } = this.#resumed;
            this.setUp(operation, this.#resumed, () => { guard.main.submit(operation); });
        }
        else {
            send(operation);
        }
    }
    /** Runs a statement with which the framework sets up its connection, or calls `inside` if that is in a transaction.
     * It may select a tenant, so a call to a parking first takes its turn. */
    setUp(operation, branch, inside) {
        const { call } = this.enlistments;
        const run = () => {
            if (branch.parked)
                inside();
            else
                send(operation);
        };
        if (!call || branch.parked) {
            run();
            return;
        }
        call.takeTurn().then(run, (error) => {
            if (!call.state.ended)
                call.state.doom('BRANCH_VOTED_NO', error);
            (0, exports.fail)(operation, error);
        });
    }
    #inside(operation, savepoints, keptForHooks) {
        const { branch } = savepoints;
        const { guard, postgres } = branch;
        const kind = operation.kind ?? (0, sql_js_1.classifyUnshared)(operation.sql, postgres);
        if (kind === 'commit' && this.stage === 'returned') {
            this.#statements.note(kind, operation.sql);
            this.commit(operation);
        }
        else if (kind === 'rollback' && !(this.stage === 'running' && guard.inLocalTransaction)) {
            this.#statements.note(kind, operation.sql);
            this.#rollBack(operation, branch);
        }
        else if (this.over && keptForHooks && !branch.held.closed) {
            send(operation);
        }
        else if (kind === 'set-transaction' && (!guard.used || (branch.parked && this.stage === 'opening'))) {
            this.#statements.note(kind, operation.sql);
            branch.setModes(this.noteModes(operation.sql, postgres));
            (0, exports.succeed)(operation);
        }
        else {
            savepoints.submit({ ...operation, kind });
        }
    }
    noteModes(sql, postgres) {
        return this.modes = { ...this.modes, ...(0, sql_js_1.modesIn)(sql, postgres) };
    }
    commit(operation) {
        this.#committing.resolve(true);
        void this.#verdict.promise.then((error) => {
            this.over = true;
            if (error === undefined)
                (0, exports.succeed)(operation);
            else
                (0, exports.fail)(operation, error);
        });
    }
    /** Unless the commit has started, it succeeds, because an error would hide the one that has caused it. */
    #rollBack(operation, branch) {
        const { state } = this.enlistments;
        if (state.ended && state.mayCommit() && !this.over) {
            (0, exports.fail)(operation, branch.guard.refusal());
            return;
        }
        // An error of the callback will be the cause. Otherwise a flush has failed, or the framework has aborted. A call to
        // a parking fails with the error of its flush, so that it can be undone alone.
        if (this.stage !== 'threw' && !state.ended && !(this.#resumed && this.stage === 'returned')) {
            const { failure, lastFailure } = branch.guard;
            const cause = failure ?? (this.stage === 'returned' && lastFailure?.retryable ? lastFailure : undefined);
            state.doom(cause ? 'BRANCH_VOTED_NO' : 'CLIENT_ROLLBACK', cause ??
                new errors_js_1.AssentError('NOT_ACTIVE', `the transaction on ${this.resource} was rolled back`, { gtrid: state.gtrid }));
        }
        void (state.ended ? Promise.resolve() : branch.abandon()).then(() => {
            this.over = true;
            (0, exports.succeed)(operation);
        });
    }
}
exports.Member = Member;
// The driver's callbacks run outside promise chains, so that their exceptions are uncaught, as with the driver.
const succeed = (operation) => { (0, timers_js_1.nextTick)(() => { operation.succeed(); }); };
exports.succeed = succeed;
const fail = (operation, error) => { (0, timers_js_1.nextTick)(() => { operation.fail(error); }); };
exports.fail = fail;
function send(operation) {
    try {
        operation.start(patch_js_1.ignore);
    }
    catch (error) {
        (0, exports.fail)(operation, error);
    }
}

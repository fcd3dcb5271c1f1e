"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.Members = void 0;
const local_sql_js_1 = require("../../branch/local-sql.js");
const driver_errors_js_1 = require("../../drivers/driver-errors.js");
const member_js_1 = require("../../transaction/member.js");
const nested_member_js_1 = require("../../transaction/nested-member.js");
const errors_js_1 = require("../../values/errors.js");
const patch_js_1 = require("../../values/patch.js");
const scope_js_1 = require("../../values/scope.js");
const warnings_js_1 = require("../../values/warnings.js");
const test_mode_js_1 = require("./test-mode.js");
const notManaged = (resource) => (0, errors_js_1.invalid)(`scope: the source for ${resource} did not begin a ` +
    'transaction on a pool that Assent knows. For Prisma, Kysely and MikroORM, create the pool yourself and pass it to ' +
    'client.manage(pool). An object that is already in a transaction works only in the test mode. Each instance of ' +
    'MikroORM needs its own contextName');
/** Takes the place of a transaction object, and throws the result of `use` when it is used. */
function unusable(use) {
    const refuse = () => { throw use(); };
    return new Proxy(refuse, { get: (_, name) => typeof name === 'symbol' || name === 'then' ? undefined : refuse() });
}
class Members {
    participants;
    body;
    level;
    #opened = [];
    #transactions = {};
    /** The members whose COMMIT waits for an outcome that another process decides. */
    #waiting = [];
    #committed = false;
    #result;
    #tx;
    /** `level` is set for a nested scope. */
    constructor(participants, body, level) {
        this.participants = participants;
        this.body = body;
        this.level = level;
    }
    /** Returns when every framework is waiting in COMMIT. In the test mode they have committed. */
    async work(tx) {
        this.#tx = tx;
        tx.enlistments.hasMembers = true;
        await this.#run(tx, () => {
            tx.enlistments.state.checkAccount();
            tx.checkMayCommit();
        });
        if (this.#waiting.length > 0) {
            tx.hooks.addFirst(() => this.#commit(), () => { this.#abortWaiting(); }, this.#hooksMatter);
        }
        return this.#result;
    }
    /** Runs a nested scope to its end. Frameworks with hooks keep waiting in COMMIT for the outcome of `tx`. */
    async workNested(tx, level, checkLimits) {
        const check = () => {
            if (level.failure)
                throw level.failure.error;
            tx.checkMayCommit();
            checkLimits();
        };
        try {
            check();
            await this.#run(tx, check);
            for (const member of tx.enlistments.members.values()) {
                const failure = member instanceof Promise ? undefined : member.failureIn(level);
                if (failure)
                    throw failure;
            }
            if (!tx.enlistments.links.testMode)
                check();
            await level.end();
            tx.enlistments.state.checkTakesWork();
        }
        catch (error) {
            level.fail(error);
            await Promise.all([level.end(), this.#settle(this.#opened, () => new errors_js_1.AssentError('ABORTED', (0, errors_js_1.messageOf)(error)))]);
            throw error;
        }
        if (this.#waiting.length > 0) {
            for (const one of this.#waiting)
                void one.finished.then(this.#warnOfHook);
            void tx.hooks.committed(this.#hooksMatter)
                .then((committed) => { if (!committed || level.failure)
                this.#abortWaiting(); });
            tx.hooks.add(() => level.failure ?? this.#commit(), this.#hooksMatter);
        }
        await this.#settle(this.#except(this.#waiting), patch_js_1.ignore);
        return this.#result;
    }
    async #run(tx, check) {
        if (tx.enlistments.links.testMode) {
            this.#result = await (0, test_mode_js_1.runPlainly)(tx, this.level, this.participants, this.#callBody, check);
        }
        else {
            await this.#nest(tx, 0);
            this.#waiting = this.#opened.filter(({ framework }) => framework.hasHooks?.());
        }
    }
    #hooksMatter = () => !this.level?.failure && this.#waiting.some(({ framework }) => framework.hasListeners?.() ?? true);
    #callBody = (transactions, tx) => {
        const scope = (0, scope_js_1.currentScope)();
        const named = this.participants.map(({ resource }) => resource);
        const resources = named.length > 0 ? named : scope?.resources ?? [];
        const objects = new Map(scope?.objects);
        for (const { resource, source } of this.participants) {
            objects.set(source, { resource, transaction: transactions[resource] });
        }
        // A query builder runs when it is awaited, which must happen in this context.
        return (0, scope_js_1.within)({ objects, resources, entered: scope?.opening }, async () => await this.body(transactions, tx));
    };
    /** The scope, or the join, has succeeded. Rejects with the error of a framework's hook. */
    async succeed() {
        const joined = this.#tx?.enlistments.state.origin === 'joined';
        if (joined)
            for (const one of this.#waiting)
                void one.finished.then(this.#warnOfHook);
        this.#committed ||= !joined;
        const [failed] = (await this.#settle(this.#except(joined ? this.#waiting : []), patch_js_1.ignore)).filter(Boolean);
        if (failed)
            throw failed.error;
    }
    /** Returns the error that the scope throws: the framework's own error if its database has refused to commit. */
    async fail(error) {
        const state = this.#tx?.enlistments.state;
        const undecided = error instanceof errors_js_1.UnknownOutcomeError && !state?.local;
        const fromDatabase = error instanceof errors_js_1.AbortedError || (error instanceof errors_js_1.UnknownOutcomeError && !undecided);
        const culprit = this.#opened.find(({ member: { branch } }) => fromDatabase && branch?.commitError !== undefined && branch.failure?.error === state?.doomed?.error);
        // Frameworks change the errors that they receive, so each gets its own.
        await this.#settle(this.#except(undecided ? this.#waiting : []), (one) => one === culprit ?
            one.member.branch?.commitError : new errors_js_1.AssentError(undecided ? 'UNKNOWN_OUTCOME' : 'ABORTED', (0, errors_js_1.messageOf)(error)));
        if (error instanceof errors_js_1.UnknownOutcomeError && (0, local_sql_js_1.isInterruption)(culprit?.member.branch?.commitError))
            return error;
        return (await culprit?.finished)?.error ?? error;
    }
    async #nest(tx, index) {
        const participant = this.participants[index];
        if (!participant) {
            this.#result = await this.#callBody(this.#transactions, tx);
            if (this.level)
                return;
            // A framework that has begun to commit hides an unfinished task: it waits for one statement and refuses the next.
            await tx.checkWork();
            tx.workChecked = !this.participants.some(({ framework }) => framework.flushes);
            return;
        }
        const { resource, framework, options } = participant;
        const { enlistments } = tx;
        const member = this.level ? new nested_member_js_1.NestedMember(resource, enlistments, this.level, options !== undefined) :
            new member_js_1.Member(resource, enlistments, framework.hooksUseConnection === true && enlistments.state.origin !== 'joined');
        let inner;
        const callback = async (transaction) => {
            this.#transactions[resource] = transaction;
            try {
                member.start();
                if (!member.branch)
                    throw notManaged(resource);
                participant.onOpen?.(transaction);
                await this.#nest(tx, index + 1);
                member.stage = 'returned';
            }
            catch (error) {
                member.stage = 'threw';
                throw error;
            }
        };
        const finished = (0, scope_js_1.within)({ opening: member }, async () => {
            try {
                await framework.run((transaction) => inner = callback(transaction), options, () => this.#committed);
                return undefined;
            }
            catch (error) {
                return { error };
            }
            finally {
                member.finish();
            }
        });
        this.#opened.push({ member, framework, finished });
        if (await member.committing)
            return;
        // Knex returns from a manual rollback while its callback is still running.
        const failed = await finished;
        await (failed ? inner?.catch(patch_js_1.ignore) : inner);
        if (failed && member.waitsFor && !enlistments.state.signal.aborted) {
            member.stage = 'dropped';
            this.#opened.pop();
            return this.#nestWithout(tx, index, member.waitsFor, failed.error);
        }
        if (failed)
            throw failed.error;
        enlistments.state.checkTakesWork();
        throw (0, errors_js_1.invalid)(`scope: the framework of ${resource} has ended its transaction without COMMIT`);
    }
    /** Continues without a source that has no connection. Its `error` counts only if the source is used. */
    async #nestWithout(tx, index, pool, error) {
        const { resource, framework } = this.participants[index];
        const { state } = tx.enlistments;
        const use = () => {
            if (this.level && !this.level.ended) {
                this.level.fail(error);
            }
            else if (!state.ended) {
                state.doom('BRANCH_VOTED_NO', (0, driver_errors_js_1.driverFailure)('connecting', error, { gtrid: state.gtrid, resource }, 'CONNECT'));
            }
            return error;
        };
        const work = (transaction) => {
            this.#transactions[resource] = transaction;
            return this.#nest(tx, index + 1);
        };
        const unavailable = new Map((0, scope_js_1.currentScope)()?.unavailable).set(pool, use).set(resource, use);
        await (0, scope_js_1.within)({ unavailable }, () => framework.runUnconnected?.(work) ?? work(unusable(use)));
    }
    async #commit() {
        this.#committed = true;
        await this.#settle(this.#waiting, patch_js_1.ignore);
    }
    #abortWaiting() {
        for (const { member } of this.#waiting) {
            member.settle(new errors_js_1.AssentError('NOT_ACTIVE', 'the transaction has aborted, or is not known to have committed'));
        }
    }
    #except(others) { return this.#opened.filter((one) => !others.includes(one)); }
    #settle(opened, errorOf) {
        for (const one of opened)
            one.member.settle(errorOf(one));
        return Promise.all(opened.map(({ finished }) => finished));
    }
    /** After a join or a nested scope, no caller waits for the hooks. */
    #warnOfHook = (failed) => {
        if (!failed || !this.#committed)
            return;
        (0, warnings_js_1.warn)(`a ${this.level ? 'nested scope' : 'joined transaction'} was committed, but a hook failed`, failed.error);
    };
}
exports.Members = Members;

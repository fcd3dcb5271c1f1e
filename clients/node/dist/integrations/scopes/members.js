"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.Members = void 0;
// The frameworks' transactions in one attempt of `client.scope`. They are nested, so that each framework's own context
// applies to the body. All of them flush and reach COMMIT before the scope ends, and return from it afterwards.
const local_sql_js_1 = require("../../branch/local-sql.js");
const member_js_1 = require("../../transaction/member.js");
const errors_js_1 = require("../../values/errors.js");
const patch_js_1 = require("../../values/patch.js");
const scope_js_1 = require("../../values/scope.js");
const warnings_js_1 = require("../../values/warnings.js");
const notManaged = (resource) => (0, errors_js_1.invalid)(`scope: the source for ${resource} did not begin a ` +
    'transaction on a pool that Assent knows. For Prisma, Kysely and MikroORM, create the pool yourself and pass it to ' +
    'client.manage(pool). An object that is already in a transaction works only in the test mode. Each instance of ' +
    'MikroORM needs its own contextName');
class Members {
    participants;
    body;
    #opened = [];
    #transactions = {};
    /** The members whose COMMIT waits for an outcome that another process decides. */
    #waiting = [];
    #committed = false;
    #result;
    #tx;
    constructor(participants, body) {
        this.participants = participants;
        this.body = body;
    }
    /** Returns when every framework is waiting in COMMIT. In the test mode they have committed. */
    async work(tx) {
        this.#tx = tx;
        tx.enlistments.hasMembers = true;
        if (tx.enlistments.links.testMode) {
            await this.#nestPlainly(tx, 0);
            return this.#result;
        }
        await this.#nest(tx, 0);
        this.#waiting = this.#opened.filter(({ framework }) => framework.hasHooks?.());
        if (this.#waiting.length > 0)
            tx.hooks.addFirst(() => this.#commit(), () => { this.#abortWaiting(); });
        return this.#result;
    }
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
    /** Returns what the scope throws: the framework's own error if its database has refused to commit. */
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
            this.#result = await this.body(this.#transactions, tx);
            // A framework that has begun to commit hides an unfinished task: it waits for one statement and refuses the next.
            await tx.checkWork();
            tx.workChecked = !this.participants.some(({ framework }) => framework.flushes);
            return;
        }
        const { resource, framework, options } = participant;
        const { enlistments } = tx;
        const member = new member_js_1.Member(resource, enlistments, framework.hooksUseConnection === true && enlistments.state.origin !== 'joined');
        let inner;
        const callback = async (transaction) => {
            member.stage = 'running';
            this.#transactions[resource] = transaction;
            try {
                if (!member.branch)
                    throw notManaged(resource);
                await this.#nest(tx, index + 1);
                member.stage = 'returned';
            }
            catch (error) {
                member.stage = 'threw';
                throw error;
            }
        };
        const finished = (0, scope_js_1.opening)(member, async () => await framework.run((transaction) => inner = callback(transaction), options, () => this.#committed))
            .then(() => undefined, (error) => ({ error }));
        this.#opened.push({ member, framework, finished });
        if (await Promise.race([member.committing.then(() => true), finished.then(() => false)]))
            return;
        // Knex returns from a manual rollback while its callback is still running.
        const failed = await finished;
        await (failed ? inner?.catch(patch_js_1.ignore) : inner);
        if (failed)
            throw failed.error;
        enlistments.state.checkTakesWork();
        throw (0, errors_js_1.invalid)(`scope: the framework of ${resource} has ended its transaction without COMMIT`);
    }
    async #nestPlainly(tx, index) {
        const participant = this.participants[index];
        if (!participant) {
            this.#result = await this.body(this.#transactions, tx);
            tx.checkMayCommit();
            this.#committed = true;
            return;
        }
        const callback = { returned: false };
        await participant.framework.run(async (transaction) => {
            this.#transactions[participant.resource] = transaction;
            await this.#nestPlainly(tx, index + 1);
            callback.returned = true;
        }, participant.options, () => this.#committed);
        if (!callback.returned)
            throw (0, errors_js_1.invalid)(`scope: the transaction on ${participant.resource} has ended early`);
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
    /** After a join, nobody waits for the hooks. */
    #warnOfHook = (failed) => {
        if (failed && this.#committed)
            (0, warnings_js_1.warn)('a joined transaction was committed, but a hook failed', failed.error);
    };
}
exports.Members = Members;

"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.Promotion = void 0;
const messages_js_1 = require("../generated/messages.js");
const reports_js_1 = require("../transport/reports.js");
const errors_js_1 = require("../values/errors.js");
const patch_js_1 = require("../values/patch.js");
const time_js_1 = require("../values/time.js");
const begin_calls_js_1 = require("./begin-calls.js");
const begin_plan_js_1 = require("./begin-plan.js");
/** The clients in which a promotion is waiting for a leader that an earlier one did not find. */
const probing = new WeakSet();
const undeclared = () => (0, errors_js_1.invalid)('this transaction has begun on MariaDB or MySQL as an ordinary one, ' +
    'so it cannot use a second database, call a service or take a named lock: declare the outermost one as ' +
    'distributed, with @Transactional({distributed: true})');
class PromotionPlan extends begin_plan_js_1.BeginPlan {
    first;
    constructor(links, options, first) {
        super(links, options, new Map());
        this.first = first;
    }
    get kind() { return undefined; }
    request() {
        const { first } = this;
        const branches = first && [{ resource: first.resource,
                appHeld: { ...this.describe(first.resource, first.held), promoted: true, localName: first.branch.localName } }];
        return { ...super.request(), branches };
    }
}
class Promotion {
    state;
    links;
    options;
    /** The gtrid may be revealed. */
    done = false;
    #ordinary = false;
    #first;
    #firstInTest;
    #running;
    constructor(state, links, options) {
        this.state = state;
        this.links = links;
        this.options = options;
    }
    /** It is a framework's ordinary transaction, which does not use XA while it is local. */
    get ordinary() { return this.#ordinary; }
    markOrdinary() { this.#ordinary = true; }
    /** For the test mode: returns the error that this statement of a scope would get in production. */
    noteTestStatement(driver, ofOutermostScope) {
        const first = this.#firstInTest ??=
            { driver, plain: this.#ordinary && !this.done && ofOutermostScope && driver.family === 'mysql' };
        return first.plain && first.driver !== driver ? undeclared() : undefined;
    }
    /** The test mode has no global transactions. */
    pretend() {
        if (this.#firstInTest?.plain)
            throw undeclared();
        this.done = true;
    }
    /** Called before the first statement on a connection. False: that statement needs the promotion. */
    keepsLocal(branch) {
        // The SQL dialect of an OwnConnection is known only to the servers.
        if (branch.held.driver.family === 'custom')
            return false;
        return this.links.testMode || (!this.#running && (this.#first ??= branch) === branch);
    }
    /** Promotes the transaction once. A failure prevents the commit. */
    run() {
        return this.#running ??= this.#promote().catch((thrown) => {
            const error = thrown instanceof time_js_1.Interrupted ? thrown.reason : thrown;
            this.state.doom('CLIENT_ROLLBACK', error);
            throw error;
        });
    }
    async #promote() {
        const { state } = this;
        const first = this.#first;
        this.links.needsCluster('a global transaction');
        state.checkTakesWork();
        if (first?.branch.plain && !first.modes.readOnly)
            throw undeclared();
        if (first && !first.modes.readOnly)
            await first.promote(() => this.#begin(first));
        else
            await this.#begin(undefined);
        first?.watchDeadline();
        this.done = true;
    }
    async #begin(first) {
        const { state, links, options } = this;
        const { left } = state.deadline;
        if (left === 0)
            state.expire();
        state.checkTakesWork();
        const timeoutMs = left === Infinity ? undefined : left;
        const obtained = await this.#obtain(new PromotionPlan(links, { ...options, timeoutMs }, first));
        const { gtrid, token, branches } = obtained.begun.reply;
        if (state.ended) { // It was rolled back meanwhile, as a local transaction.
            links.coordinators.call(messages_js_1.Rollback, { gtrid, token }, { giveUp: new time_js_1.Deadline(reports_js_1.REPORT_FOR_MS) }).catch(patch_js_1.ignore);
        }
        else {
            state.adopt(obtained);
            state.pinned = state.enforcesDeadline = true;
            state.deadline = new time_js_1.Deadline(Math.min(state.deadline.left, obtained.remainingMs));
        }
        state.checkTakesWork();
        return branches[0];
    }
    /** A waiting promotion holds a connection and locks, so only one waits during an outage. */
    async #obtain(plan) {
        const { state: { gtrid, signal }, links } = this;
        const probes = links.coordinators.leaderless;
        const unavailable = (why) => new errors_js_1.AssentError('UNAVAILABLE', `the transaction could not become global: ${why}`, { gtrid, retryable: true });
        if (probes && probing.has(links))
            throw unavailable('no coordinator has responded since the last attempt');
        if (probes)
            probing.add(links);
        try {
            return await (0, begin_calls_js_1.obtain)(plan, links.promoteForMs, signal);
        }
        catch (error) {
            if (!(error instanceof errors_js_1.AssentError && error.code === 'UNAVAILABLE'))
                throw error;
            links.coordinators.leaderless = true;
            throw unavailable(error.message);
        }
        finally {
            if (probes)
                probing.delete(links);
        }
    }
}
exports.Promotion = Promotion;

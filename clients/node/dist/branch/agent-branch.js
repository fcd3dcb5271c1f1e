"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.AgentBranch = void 0;
// A branch on a database session that an agent holds. Calls run one at a time, in the order of submission.
const messages_js_1 = require("../generated/messages.js");
const agents_js_1 = require("../transport/agents.js");
const channel_js_1 = require("../transport/channel.js");
const coordinators_js_1 = require("../transport/coordinators.js");
const failure_js_1 = require("../transport/failure.js");
const work_failure_js_1 = require("../transport/work-failure.js");
const errors_js_1 = require("../values/errors.js");
const options_js_1 = require("../values/options.js");
const parameters_js_1 = require("../values/parameters.js");
const time_js_1 = require("../values/time.js");
const OPTIONS = { isolation: 'string', readOnly: 'boolean', lockTimeoutMs: 'any' };
function check(options) {
    (0, options_js_1.checkOptions)('open', options, OPTIONS);
    const { isolation, lockTimeoutMs = 0 } = options;
    (0, options_js_1.checkIsolation)(isolation);
    if (!(lockTimeoutMs >= 0 && lockTimeoutMs < 2 ** 32)) {
        throw (0, errors_js_1.invalid)(`lockTimeoutMs is ${lockTimeoutMs}: pass milliseconds, such as 2000`);
    }
}
class AgentBranch {
    resource;
    options;
    state;
    links;
    nextOpenId;
    #gid; // Set once the branch is open.
    #seq = 0; // The sequence number of the last call that ran statements.
    #prepared = false;
    #last = Promise.resolve();
    #agent; // The agent that opened the branch.
    constructor(resource, options, state, links, nextOpenId) {
        this.resource = resource;
        this.options = options;
        this.state = state;
        this.links = links;
        this.nextOpenId = nextOpenId;
        check(options);
    }
    /** Opens the branch, unless it is already open. */
    open() {
        return this.#inTurn(async () => {
            if (this.#gid === undefined)
                await this.#open([], false);
        });
    }
    /** Runs statements in one call; the first call is Open. `last`: no further statements follow, so the agent prepares
     * the branch immediately. */
    run(works, last) {
        return this.#inTurn(async () => {
            const statements = [];
            for (const work of works) {
                statements.push(await this.#write(typeof work === 'function' ? work(await this.#isPostgres()) : work));
            }
            const { results, verdict } = await (this.#gid === undefined ?
                this.#open(statements, last) : this.#execute(statements, last));
            for (const { error } of results)
                if (error)
                    throw this.#fail((0, work_failure_js_1.readRefusal)(error, this.#place));
            if (results.length < statements.length) {
                throw this.#fail({ dooms: 'BRANCH_LOST', error: new errors_js_1.AssentError('INTERNAL', `${this.resource}: the agent returned no result for a statement; please report this`, this.#place) });
            }
            this.#prepared = last;
            if (verdict?.refusal)
                throw this.#fail((0, work_failure_js_1.readRefusal)(verdict.refusal, this.#place));
            if (verdict?.ticket)
                this.state.tickets.set(verdict.ticket.gid, verdict.ticket);
            return results;
        });
    }
    /** Yields rows as they arrive, with their columns. If the caller stops early, the remaining rows are read and
     * discarded. The call is not retried: after a lost reply the transaction can only roll back. */
    async *stream(work) {
        let leave = () => undefined;
        await new Promise((enter, refuse) => {
            this.#inTurn(() => {
                enter();
                return new Promise((resolve) => { leave = resolve; });
            }).catch(refuse);
        });
        try {
            const statement = await this.#write(work);
            if (this.#gid === undefined)
                await this.#open([], false);
            yield* this.#stream(statement);
        }
        finally {
            leave();
        }
    }
    async *#stream(statement) {
        const request = (0, channel_js_1.encode)(messages_js_1.ExecuteStream, { gid: this.#gid, seq: this.#seq + 1, statements: [statement] });
        const tooLarge = (0, agents_js_1.sizeProblem)(request);
        if (tooLarge)
            throw new errors_js_1.AssentError('LIMIT', `${this.resource}: ${tooLarge}`, this.#place);
        const { channel } = this.#agent;
        const timeoutMs = this.state.deadline.left + agents_js_1.DEADLINE_SLACK_MS;
        const parts = channel.stream(messages_js_1.ExecuteStream, request, { timeoutMs, signal: this.state.signal });
        let columns = [];
        let begun = false;
        let end;
        let refused;
        const next = async () => {
            try {
                const { value } = await parts.next();
                if (value && !begun)
                    this.#seq += 1;
                begun ||= value !== undefined;
                if (value?.end)
                    end = value;
                if (value?.error)
                    refused = this.#fail((0, work_failure_js_1.readRefusal)(value.error, this.#place));
                return value ?? undefined;
            }
            catch (error) {
                if (end)
                    return undefined; // The result is complete, regardless of the call's final status.
                if (!(0, coordinators_js_1.isServiceError)(error))
                    throw this.#interrupted(error);
                const failure = (0, failure_js_1.toFailure)(error, `ExecuteStream on ${this.resource} at agent ${channel.endpoint}`);
                throw this.#fail((0, work_failure_js_1.readFailure)(failure, begun, 0, this.#place));
            }
        };
        try {
            for (let part = await next(); part; part = await next()) {
                if (part.columns.length > 0)
                    columns = part.columns;
                const { rows, moreResults } = part;
                if (rows.length + moreResults.length > 0)
                    yield { columns, rows, moreResults };
            }
        }
        finally {
            // Drains the stream if the caller left the loop early.
            while (!end && !this.state.doomed && !this.state.signal.aborted && await next())
                continue;
        }
        if (refused)
            throw refused;
        if (!end) {
            throw this.#fail({ dooms: 'BRANCH_LOST', error: new errors_js_1.AssentError('INTERNAL', `${this.resource}: the agent sent an incomplete result; please report this`, this.#place) });
        }
    }
    async #write({ sql, parameters, keepOnError }) {
        if (typeof sql !== 'string')
            throw (0, errors_js_1.invalid)(`the statement for ${this.resource} must be a string`);
        if (!Array.isArray(parameters)) {
            throw (0, errors_js_1.invalid)(`the parameters of a statement for ${this.resource} must be an array: write [7], not 7`);
        }
        const postgres = (0, parameters_js_1.needKind)(parameters) && await this.#isPostgres();
        return { sql, parameters: (0, parameters_js_1.toValues)(parameters, { postgres, dates: this.links.dates }), keepOnError };
    }
    async #isPostgres() {
        const { kinds } = this.links;
        // Opening the branch first gives the clearest error if the agent does not serve the resource.
        if (!kinds.knows(this.resource) && this.#gid === undefined)
            await this.#open([], false);
        return kinds.isPostgres(this.resource, this.state.gtrid);
    }
    async #open(statements, prepare) {
        const { isolation, readOnly = this.state.isSnapshot, lockTimeoutMs } = this.options;
        const reply = await this.#call(messages_js_1.Open, {
            gtrid: this.state.gtrid, resource: this.resource, openId: this.nextOpenId(), token: this.state.token,
            isolation, readOnly, lockTimeoutMs, statements, prepare,
        });
        this.#gid = reply.gid;
        this.#seq = Math.min(statements.length, 1); // Open with statements counts as the first call.
        return reply;
    }
    async #execute(statements, prepare) {
        const reply = await this.#call(messages_js_1.Execute, { gid: this.#gid, seq: this.#seq + 1, statements, prepare });
        this.#seq += 1;
        return reply;
    }
    async #call(method, request) {
        try {
            const { reply, failed, agent } = this.#agent === undefined ?
                await this.links.agents.first(method, request, this.resource, this.state) :
                { ...await this.#agent.work(method, request, this.resource, this.state), agent: this.#agent };
            if (failed)
                throw this.#fail(failed);
            this.#agent = agent;
            return reply;
        }
        catch (error) {
            throw this.#interrupted(error);
        }
    }
    #inTurn(work) {
        const done = this.#last.then(() => {
            this.state.checkTakesWork();
            if (this.#prepared) {
                throw new errors_js_1.AssentError('NOT_ACTIVE', `${this.resource} accepts no more statements in this transaction ` +
                    'after one with {last: true}', this.#place);
            }
            return work();
        });
        this.#last = done.catch(() => undefined);
        return done;
    }
    get #place() { return { gtrid: this.state.gtrid, resource: this.resource }; }
    #fail({ error, dooms }) {
        if (dooms)
            this.state.doom(dooms, error);
        return error;
    }
    /** A call that the caller's signal interrupted may have taken effect. */
    #interrupted(error) {
        if (!(error instanceof time_js_1.Interrupted))
            return error;
        this.state.doom('CLIENT_ROLLBACK', error.reason);
        return error.reason;
    }
}
exports.AgentBranch = AgentBranch;

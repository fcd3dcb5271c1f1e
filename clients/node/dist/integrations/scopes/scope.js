"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.ORDINARY = void 0;
exports.runScope = runScope;
// Checks the arguments of `client.scope`, and runs it as a transaction, a join or a nested scope.
const client_js_1 = require("../../api/client.js");
const join_js_1 = require("../../api/join.js");
const connections_js_1 = require("../../branch/connections.js");
const local_sql_js_1 = require("../../branch/local-sql.js");
const begin_options_js_1 = require("../../transaction/begin-options.js");
const errors_js_1 = require("../../values/errors.js");
const options_js_1 = require("../../values/options.js");
const scope_js_1 = require("../../values/scope.js");
const plain_transactions_js_1 = require("../pools/plain-transactions.js");
const frameworks_js_1 = require("./frameworks.js");
const managed_sources_js_1 = require("./managed-sources.js");
const members_js_1 = require("./members.js");
const nested_js_1 = require("./nested.js");
const own_transactions_js_1 = require("./own-transactions.js");
/** @internal Marks the options of a framework's ordinary transaction, which is not declared as distributed. */
exports.ORDINARY = Symbol('assent.ordinary');
const OPTIONS = {
    ...Object.fromEntries(Object.entries(client_js_1.TRANSACTION_OPTIONS)
        .filter(([name]) => !['connections', 'onePhase', 'localFirst', 'protocol'].includes(name))),
    transactionOptions: 'object', context: 'any', key: 'any', fingerprint: 'string', call: 'any',
    onReceipt: 'function',
};
/** `join` refuses a value that is not a string. */
const valueOf = (header) => (((0, options_js_1.isArray)(header) && (header?.length ?? 0) <= 1 ? header?.[0] : header) ?? undefined);
/** The transaction in which a scope without `context` is a savepoint, if any. */
function enclosingTransaction(links) {
    const outer = (0, scope_js_1.findScope)(({ state }) => !state.ended);
    if (!outer)
        return undefined;
    const { hasMembers, servesRequest, state } = outer.enlistments;
    if (outer.enlistments.links !== links || !(hasMembers || servesRequest))
        throw (0, scope_js_1.nestedTransaction)(state.gtrid);
    return outer.tx;
}
function checkNested({ enlistments: { promotion, state } }, options) {
    (0, begin_options_js_1.checkBeginValues)(options);
    if ((options.clientKey ?? valueOf(options.key)) !== undefined) {
        throw (0, errors_js_1.invalid)('scope: a nested scope cannot have a key, because it commits with the enclosing transaction: set ' +
            'the key there, or wrap the call in outside()');
    }
    const enclosing = promotion?.options.isolation ?? state.obtained?.plan.isolation;
    if (options.isolation && options.isolation.toUpperCase() !== enclosing?.toUpperCase()) {
        throw (0, errors_js_1.invalid)('scope: a nested scope cannot change the isolation of the enclosing transaction: set it there');
    }
}
/** In a fixed order, so that scopes cannot deadlock on two exhausted pools. */
function participantsOf(links, sources, { transactionOptions = {} }, nested) {
    (0, connections_js_1.checkConnections)(sources);
    if (Object(sources) !== sources || (0, options_js_1.isArray)(sources)) {
        throw (0, errors_js_1.invalid)('scope: pass the sources by resource, such as {orders: prisma}');
    }
    const unknown = Object.keys(transactionOptions).find((resource) => !Object.hasOwn(sources, resource));
    if (unknown)
        throw (0, errors_js_1.invalid)(`scope: transactionOptions names ${JSON.stringify(unknown)}, which is not a source`);
    return Object.keys(sources).sort().map((resource) => {
        (0, local_sql_js_1.checkResourceName)(resource);
        const source = sources[resource];
        const framework = (0, frameworks_js_1.frameworkOf)(resource, source, links.testMode, nested);
        const participant = { resource, source, framework, options: transactionOptions[resource] };
        return links.safeguards.on ? (0, own_transactions_js_1.withSavepoints)(participant) : participant;
    });
}
function checkNotInPlainTransaction(links, participants) {
    // A test passes its own transaction, and the scope takes part in that.
    if (links.testMode && participants.some(({ framework }) => framework.inTransaction))
        return;
    if ((0, plain_transactions_js_1.inPlainTransaction)() && links.safeguards.apply('client.scope has begun inside a transaction of a framework or a driver, and commits independently of it')) {
        throw (0, errors_js_1.invalid)('scope: it would commit independently of the enclosing transaction of a framework or a driver: ' +
            'make that one a scope too (in NestJS, use nestAdapter), or wrap the call in outside()');
    }
    if (links.safeguards.on)
        for (const participant of participants)
            (0, managed_sources_js_1.checkFirstUse)(participant);
}
/** @internal `attempt` runs a transaction, and retries it as the options allow. */
async function runScope(links, attempt, sources, work, options) {
    if (typeof work !== 'function')
        throw (0, errors_js_1.invalid)('misplaced argument: write client.scope(sources, work, options)');
    (0, options_js_1.checkOptions)('scope', options, OPTIONS);
    const { fingerprint, label, onReceipt, signal } = options;
    const [context, key, call] = [options.context, options.key, options.call].map(valueOf);
    const enclosing = context === undefined ? enclosingTransaction(links) : undefined;
    const participants = participantsOf(links, sources, options, enclosing !== undefined);
    checkNotInPlainTransaction(links, participants);
    for (const { source, framework } of participants)
        (0, managed_sources_js_1.manageSource)(links, source, framework);
    if (enclosing) {
        checkNested(enclosing, options);
        return (0, nested_js_1.runNested)(enclosing, participants, work, options);
    }
    if (context !== undefined) {
        if (options.clientKey ?? options.isolation) {
            throw (0, errors_js_1.invalid)('scope: clientKey and isolation do not apply with context, because the transaction is the ' +
                "caller's");
        }
        const members = new members_js_1.Members(participants, work);
        const result = await (0, join_js_1.join)(links, context, (tx) => members.work(tx), { key, fingerprint, label, signal, call, onReceipt }, { parks: true, resources: Object.keys(sources), handler: work })
            .catch(async (error) => { throw await members.fail(error); });
        await members.succeed();
        return result;
    }
    return await attempt({ ...options, localFirst: true }, () => {
        const members = new members_js_1.Members(participants, work);
        return {
            work: (tx) => {
                if (links.safeguards.on && exports.ORDINARY in options)
                    tx.enlistments.promotion?.markOrdinary();
                return members.work(tx);
            },
            finish: async (run) => {
                if (!('result' in run))
                    return { ...run, error: await members.fail(run.error) };
                await members.succeed();
                return run;
            },
        };
    });
}

"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.runScope = runScope;
// Checks the arguments of `client.scope`, and runs it as a transaction or a join.
const client_js_1 = require("../../api/client.js");
const join_js_1 = require("../../api/join.js");
const connections_js_1 = require("../../branch/connections.js");
const local_sql_js_1 = require("../../branch/local-sql.js");
const errors_js_1 = require("../../values/errors.js");
const options_js_1 = require("../../values/options.js");
const scope_js_1 = require("../../values/scope.js");
const sources_js_1 = require("../pools/sources.js");
const frameworks_js_1 = require("./frameworks.js");
const members_js_1 = require("./members.js");
const OPTIONS = {
    ...Object.fromEntries(Object.entries(client_js_1.TRANSACTION_OPTIONS)
        .filter(([name]) => !['connections', 'onePhase', 'localFirst', 'protocol'].includes(name))),
    transactionOptions: 'object', context: 'any', key: 'string', fingerprint: 'string',
};
function checkScope(work, options) {
    if (typeof work !== 'function')
        throw (0, errors_js_1.invalid)('misplaced argument: write client.scope(sources, work, options)');
    (0, options_js_1.checkOptions)('scope', options, OPTIONS);
    if (options.context === undefined) {
        const outer = (0, scope_js_1.findScope)(({ state }) => !state.ended);
        if (outer)
            throw (0, scope_js_1.nestedTransaction)(outer.enlistments.state.gtrid);
    }
    else if (options.clientKey ?? options.isolation) {
        throw (0, errors_js_1.invalid)("scope: clientKey and isolation do not apply with context, because the transaction is the caller's");
    }
}
/** In a fixed order, so that scopes cannot deadlock on two exhausted pools. */
function participantsOf(links, sources, { transactionOptions = {} }) {
    (0, connections_js_1.checkConnections)(sources);
    if (Object(sources) !== sources || (0, options_js_1.isArray)(sources)) {
        throw (0, errors_js_1.invalid)('scope: pass the sources by resource, such as {orders: prisma}');
    }
    const unknown = Object.keys(transactionOptions).find((resource) => !Object.hasOwn(sources, resource));
    if (unknown)
        throw (0, errors_js_1.invalid)(`scope: transactionOptions names ${JSON.stringify(unknown)}, which is not a source`);
    return Object.keys(sources).sort().map((resource) => {
        (0, local_sql_js_1.checkResourceName)(resource);
        const framework = (0, frameworks_js_1.frameworkOf)(resource, sources[resource], links.testMode);
        if (framework.owner && !links.testMode)
            (0, sources_js_1.manage)(framework.owner);
        return { resource, framework, options: transactionOptions[resource] };
    });
}
/** @internal `attempt` runs a transaction, and repeats it as the options allow. */
async function runScope(links, attempt, sources, work, options) {
    checkScope(work, options);
    const participants = participantsOf(links, sources, options);
    const { context, key, fingerprint, label, signal } = options;
    if (context !== undefined) {
        const members = new members_js_1.Members(participants, work);
        const result = await (0, join_js_1.join)(links, context, (tx) => members.work(tx), { key, fingerprint, label, signal })
            .catch(async (error) => { throw await members.fail(error); });
        await members.succeed();
        return result;
    }
    return attempt({ ...options, localFirst: true }, () => {
        const members = new members_js_1.Members(participants, work);
        return {
            work: (tx) => members.work(tx),
            finish: async (run) => 'result' in run ? members.succeed().then(() => run) :
                { ...run, error: await members.fail(run.error) },
        };
    });
}

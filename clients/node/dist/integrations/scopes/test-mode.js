"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.runPlainly = runPlainly;
// Scopes in the test mode. Each framework commits by itself, and a nested scope is the framework's nested transaction.
const node_util_1 = require("node:util");
const sql_js_1 = require("../../branch/guards/sql.js");
const nested_member_js_1 = require("../../transaction/nested-member.js");
const errors_js_1 = require("../../values/errors.js");
const patch_js_1 = require("../../values/patch.js");
const scope_js_1 = require("../../values/scope.js");
const frameworks_js_1 = require("./frameworks.js");
/** By resource: the frameworks' transactions of a level, or of the outermost scope. */
const opened = new WeakMap();
function openIn(owner) {
    const open = opened.get(owner) ?? new Map();
    opened.set(owner, open);
    return open;
}
function modesOf({ options }) {
    const text = (0, node_util_1.inspect)(options).replace(/([a-z])([A-Z])/g, '$1 $2');
    return { isolation: (0, sql_js_1.isolationIn)(text), readOnly: /read only(: true|')/i.test(text) };
}
function checkFits(inner, outer) {
    if (inner.source !== outer.source) {
        throw (0, errors_js_1.invalid)(`scope: in the test mode, a nested scope needs the enclosing scope's source for ${inner.resource}`);
    }
    const [wanted, given] = [modesOf(inner), modesOf(outer)];
    if ((wanted.isolation ?? given.isolation) !== given.isolation || (wanted.readOnly && !given.readOnly)) {
        throw (0, nested_member_js_1.otherModes)(inner.resource);
    }
}
/** Runs `work` in the framework's transaction for this level. */
async function runIn(tx, level, participant, work, committed) {
    const outer = level && enclosing(tx, level.parent, participant);
    if (outer)
        checkFits(participant, outer.participant);
    const framework = outer ? (0, frameworks_js_1.frameworkOf)(participant.resource, await outer.transaction, true) : participant.framework;
    const opening = { resource: participant.resource, stage: 'opening' };
    const staged = async (transaction) => {
        opening.stage = 'running';
        participant.onOpen?.(transaction);
        await work(transaction).catch((error) => {
            opening.stage = 'threw';
            throw error;
        });
        opening.stage = 'returned';
    };
    return (0, scope_js_1.within)({ opening }, async () => await framework.run(staged, outer ? undefined : participant.options, committed));
}
/** If the enclosing level has not named the resource, it gets a transaction that stays open until the level ends. */
function enclosing(tx, level, participant) {
    if (level?.ended)
        return enclosing(tx, level.parent, participant);
    const all = openIn(level ?? tx);
    const found = all.get(participant.resource);
    if (found)
        return found;
    const [begun, ended] = [Promise.withResolvers(), Promise.withResolvers()];
    const finished = runIn(tx, level, participant, async (transaction) => {
        begun.resolve(transaction);
        if (!await ended.promise)
            throw (0, errors_js_1.invalid)('the enclosing scope was rolled back');
    }, () => true);
    finished.catch(begun.reject);
    if (level) {
        level.onEnd(async () => {
            ended.resolve(!level.failure);
            await finished.catch(patch_js_1.ignore);
        });
    }
    else {
        void tx.hooks.committed().then(ended.resolve);
        tx.hooks.add(() => finished);
    }
    const open = { participant, transaction: begun.promise };
    all.set(participant.resource, open);
    return open;
}
/** `check` throws if the scope may not commit. */
async function runPlainly(tx, level, participants, body, check) {
    for (const { resource } of participants)
        tx.enlistments.named.add(resource);
    const named = (resource) => participants.some((one) => one.resource === resource);
    // The function may also use the transaction objects of enclosing scopes.
    const inherited = [...level ? openIn(level.parent ?? tx).values() : []].map(({ participant }) => participant);
    const readOnly = [...(0, scope_js_1.currentScope)()?.readOnly ?? [],
        ...participants.filter((one) => modesOf(one).readOnly).map(({ resource }) => resource)];
    const transactions = {};
    let result;
    let committed = false;
    const nest = async ([participant, ...others]) => {
        if (!participant) {
            result = await (0, scope_js_1.within)({ readOnly }, () => body(transactions, tx));
            check();
            committed = true;
            return;
        }
        const { resource } = participant;
        const callback = { returned: false };
        await runIn(tx, level, participant, async (transaction) => {
            const first = level && enclosing(tx, level.parent, participant).participant;
            openIn(level ?? tx).set(resource, { participant: first ?? participant, transaction: Promise.resolve(transaction) });
            if (named(resource))
                transactions[resource] = transaction;
            await nest(others);
            callback.returned = true;
        }, () => committed);
        if (!callback.returned)
            throw (0, errors_js_1.invalid)(`scope: the transaction on ${resource} has ended early`);
    };
    await nest([...inherited.filter(({ resource }) => !named(resource)), ...participants]);
    return result;
}

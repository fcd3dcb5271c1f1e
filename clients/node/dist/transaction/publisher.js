"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.Publisher = void 0;
// Publishes a transaction's messages: selects the database, and the session that the transaction has there.
const level_js_1 = require("../branch/level.js");
const publish_sql_js_1 = require("../branch/publish-sql.js");
const errors_js_1 = require("../values/errors.js");
const message_js_1 = require("../values/message.js");
const options_js_1 = require("../values/options.js");
const scope_js_1 = require("../values/scope.js");
const test_messages_js_1 = require("./test-messages.js");
const TRACEPARENT = /^[0-9a-f]{2}-[0-9a-f]{32}-[0-9a-f]{16}-[0-9a-f]{2}(-[!-~]{1,200})?$/;
class Publisher {
    enlistments;
    hooks;
    agents;
    constructor(enlistments, hooks, agents) {
        this.enlistments = enlistments;
        this.hooks = hooks;
        this.agents = agents;
    }
    /** Submits the statement synchronously, so that concurrent calls keep their order. */
    async publish(destination, payload, options, extra) {
        const { enlistments } = this;
        enlistments.state.checkTakesWork();
        const scope = (0, scope_js_1.findScope)((one) => one === enlistments);
        let message, resource;
        try {
            (0, options_js_1.checkNoMore)('publish(destination, payload, options)', extra);
            message = (0, message_js_1.toMessage)(destination, payload, options, this.#traceparent);
            resource = options.resource ?? this.#defaultResource(scope);
            this.#checkResource(resource, scope);
        }
        catch (error) {
            this.#fail(error);
            throw error;
        }
        try {
            if (enlistments.links.testMode)
                (0, test_messages_js_1.recordAtCommit)(enlistments, this.hooks, resource, message);
            else
                await this.#send(resource, message);
        }
        catch (error) {
            throw (0, publish_sql_js_1.withRemedy)(error, resource);
        }
        return message.id;
    }
    /** The coordinator's span if there is one, or else the application's. */
    get #traceparent() {
        const { state: { obtained }, promotion } = this.enlistments;
        return [obtained?.traceparent, (promotion ?? obtained?.plan)?.options.traceparent]
            .find((one) => TRACEPARENT.test(one ?? ''));
    }
    get #resources() {
        const { branches, members, named } = this.enlistments;
        return [...new Set([...members.keys(), ...named, ...branches.keys(), ...this.agents.resources()])];
    }
    #defaultResource(scope) {
        const [only, ...others] = scope?.resources?.length ? scope.resources : this.#resources;
        if (only !== undefined && others.length === 0)
            return only;
        throw (0, errors_js_1.invalid)(only === undefined ?
            'publish: the transaction has no database yet: publish in a scope that names one, or set the option resource' :
            `publish: each of ${[only, ...others].join(', ')} may have an outbox: select one with the option resource`);
    }
    #checkResource(resource, scope) {
        const { branches, hasMembers, links, members, named, usesAgent } = this.enlistments;
        // Outside the test mode, the database refuses it.
        if (links.testMode && (scope?.readOnly?.includes(resource) || branches.get(resource)?.modes.readOnly)) {
            throw (0, errors_js_1.invalid)(`publish: the transaction on ${resource} is read-only: omit that option`);
        }
        if (members.has(resource) || named.has(resource) || usesAgent(resource))
            return;
        const use = scope?.unavailable?.get(resource);
        if (use)
            throw use();
        if (links.attached.has(resource)) {
            throw (0, errors_js_1.invalid)(`publish: ${resource} is an attached source, which cannot publish: use client.scope`);
        }
        if ((hasMembers || scope?.resources) && !branches.has(resource)) {
            throw (0, errors_js_1.invalid)(`publish: the resource ${JSON.stringify(resource)} is not a source of the scope: add it there`);
        }
    }
    /** Even if the application catches the error, its other work must not commit without the message. */
    #fail(error) {
        const { state } = this.enlistments;
        const level = (0, level_js_1.currentLevel)(state);
        if (level?.failure)
            return;
        if (level && !level.ended)
            level.fail(error);
        else
            state.doom('CLIENT_ROLLBACK', error);
    }
    async #send(resource, message) {
        const { branches, members } = this.enlistments;
        const found = members.get(resource);
        const member = found instanceof Promise ? await found : found;
        if (member)
            return (0, publish_sql_js_1.publishOn)(member.branch, message, (operation) => { member.submit(operation); });
        const branch = branches.get(resource);
        if (branch)
            return (0, publish_sql_js_1.publishOn)(branch, message, (operation) => { branch.guard.main.submit(operation); });
        return this.agents.publish(resource, message);
    }
}
exports.Publisher = Publisher;

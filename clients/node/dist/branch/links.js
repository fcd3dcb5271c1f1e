"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.Kinds = void 0;
// The state that all transactions of a client share.
const messages_js_1 = require("../generated/messages.js");
const failure_js_1 = require("../transport/failure.js");
const errors_js_1 = require("../values/errors.js");
const time_js_1 = require("../values/time.js");
/** The database kind of each resource, as its agent reported it to the coordinators. */
class Kinds {
    coordinators;
    #kinds = new Map();
    constructor(coordinators) {
        this.coordinators = coordinators;
    }
    knows(resource) { return this.#kinds.has(resource); }
    async isPostgres(resource, gtrid) {
        if (!this.knows(resource)) {
            const { reply, failure } = await this.coordinators.call(messages_js_1.GetStatus, {}, {
                giveUp: new time_js_1.Deadline(5000),
                settled: ({ resources }) => resources.some(({ name }) => name === resource),
            });
            if (!reply) {
                if ((0, failure_js_1.isDenied)(failure))
                    throw (0, failure_js_1.deniedWork)(failure, { gtrid, resource });
                throw new errors_js_1.AssentError('UNAVAILABLE', `could not get the database kind of ${resource}, which is needed to ` +
                    `publish, or to encode a Date or an array: ${failure.message}`, { resource, retryable: true });
            }
            for (const { name, kind } of reply.resources)
                this.#kinds.set(name, kind);
        }
        return this.#kinds.get(resource) === 'postgresql';
    }
}
exports.Kinds = Kinds;

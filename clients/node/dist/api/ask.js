"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.ask = ask;
const messages_js_1 = require("../generated/messages.js");
const failure_js_1 = require("../transport/failure.js");
const errors_js_1 = require("../values/errors.js");
const options_js_1 = require("../values/options.js");
const rows_js_1 = require("../values/rows.js");
const time_js_1 = require("../values/time.js");
const OPTIONS = { resources: 'object', reduce: 'string', consistent: 'boolean', limitMs: 'number', signal: 'object' };
async function ask(links, sql, options) {
    (0, options_js_1.checkOptions)('ask', options, OPTIONS);
    const { resources, reduce, consistent, limitMs = 10_000, signal } = options;
    if (typeof sql !== 'string')
        throw (0, errors_js_1.invalid)(`ask: the query is of type ${typeof sql}; pass a string`);
    if (resources && !resources.length)
        throw (0, errors_js_1.invalid)('ask: resources is empty; pass an array of names, or omit it');
    (0, options_js_1.checkMs)('limitMs', limitMs, 600_000);
    const { reply, failure } = await links.coordinators.call(messages_js_1.Ask, { sql, resources, reduce, consistent, limitMs }, { giveUp: new time_js_1.Deadline(limitMs + links.beginForMs), waitMs: limitMs, mayRepeat: failure_js_1.mayBeginAgain, signal })
        .catch(time_js_1.rethrowInterrupted);
    if (!reply)
        throw (0, failure_js_1.toError)(failure);
    if (reply.unasked.length > 0) {
        throw new errors_js_1.AssentError('INCOMPLETE', 'ask has no result from ' +
            reply.unasked.map(({ resource, reason }) => `${resource} (${reason})`).join(', '), { resource: reply.unasked[0]?.resource });
    }
    const { columns, rows } = reply;
    return { rows: rows.map((0, rows_js_1.rowReader)(columns, links.dates)), columns, resources: reply.resources };
}

"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.recordAtCommit = recordAtCommit;
// The test mode's substitute for an outbox.
const level_js_1 = require("../branch/level.js");
const payload_js_1 = require("../values/payload.js");
const scope_js_1 = require("../values/scope.js");
const time_js_1 = require("../values/time.js");
/** Records the message when the transaction commits, unless a savepoint has undone it by then. */
function recordAtCommit({ links, named, state }, hooks, resource, { payload, ...envelope }) {
    named.add(resource);
    if (!links.safeguards.on && (0, scope_js_1.currentScope)()?.resources) {
        links.safeguards.warnOnce("the test mode records a message even if a savepoint of the scope's framework has " +
            'undone it: use a nested scope, or turn the safeguards on');
    }
    const [level, publishedAt] = [(0, level_js_1.currentLevel)(state), (0, time_js_1.tick)()];
    let undone = false;
    state.rollbacks.watch((time, session) => { undone ||= session === resource && time < publishedAt; });
    hooks.add(() => {
        if (undone || level?.failure)
            return;
        links.published.push({
            ...envelope, resource, payload: payload && (0, payload_js_1.decodePayload)(payload), bytes: payload?.bytes ?? null,
            tombstone: payload === null,
        });
    });
}

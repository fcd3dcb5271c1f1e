"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.warn = warn;
// Reports errors that must not replace a transaction's outcome.
const node_util_1 = require("node:util");
function warn(message, error) {
    process.emitWarning(message, { type: 'AssentWarning', detail: error === undefined ? undefined : (0, node_util_1.inspect)(error) });
}

"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.traceparentOf = exports.DEFAULT_TIMEOUT_MS = exports.BEGIN_OPTIONS = void 0;
exports.checkBeginValues = checkBeginValues;
// The options of Begin, and their validation.
const connections_js_1 = require("../branch/connections.js");
const errors_js_1 = require("../values/errors.js");
const protocols_js_1 = require("../values/protocols.js");
/** @internal */
exports.BEGIN_OPTIONS = {
    label: 'string', clientKey: 'string', timeoutMs: 'any', signal: 'object', protocol: 'string', connections: 'object',
    traceparent: 'any', onePhase: 'boolean', isolation: 'string', localFirst: 'boolean',
};
exports.DEFAULT_TIMEOUT_MS = 60_000;
const NAME_BYTES_MAX = 128;
const TIMEOUT_MAX_MS = 3_600_000;
function checkName(option, text) {
    const bytes = Buffer.byteLength(text);
    if (bytes > NAME_BYTES_MAX)
        throw (0, errors_js_1.invalid)(`${option} has ${bytes} bytes: at most ${NAME_BYTES_MAX} are allowed`);
}
function checkBeginValues(options) {
    const { label, clientKey, timeoutMs = 0, protocol = '2pc', connections = {} } = options;
    (0, connections_js_1.checkConnections)(connections);
    if (label !== undefined)
        checkName('label', label);
    if (clientKey !== undefined)
        checkName('clientKey', clientKey);
    if (!(timeoutMs >= 0 && timeoutMs <= TIMEOUT_MAX_MS)) {
        throw (0, errors_js_1.invalid)(`timeoutMs is ${timeoutMs}: pass milliseconds, at most 3600000 (1 h), or omit it for 60 s`);
    }
    if (!(0, protocols_js_1.isProtocol)(protocol)) {
        throw (0, errors_js_1.invalid)(`protocol is ${JSON.stringify(protocol)}: pass '2pc', '3pc' or 'parallel'`);
    }
    if (protocol === '3pc' && Object.keys(connections).length > 0) {
        throw (0, errors_js_1.invalid)(`protocol '${protocol}' does not support the option connections: use tx.execute, or '2pc'`);
    }
}
/** gRPC refuses to send other characters. The coordinator ignores a malformed value. */
const traceparentOf = ({ traceparent = '' }) => /^[!-~]{1,256}$/.test(traceparent) ? traceparent : undefined;
exports.traceparentOf = traceparentOf;

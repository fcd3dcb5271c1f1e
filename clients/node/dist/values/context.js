"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.writeContext = exports.TEST_GTRID = exports.TRANSACTION_HEADER = void 0;
exports.readContext = readContext;
// The context that passes a transaction to another service, as the value of a header or of gRPC metadata:
// "<gtrid>;remaining-ms=<number>", followed by ";token=<token>" if the cluster has an access policy.
const errors_js_1 = require("./errors.js");
/** The header, or gRPC metadata key, that carries the transaction's context. */
exports.TRANSACTION_HEADER = 'assent-transaction';
/** Stands for the gtrid in the test mode. No coordinator accepts it. */
exports.TEST_GTRID = 'test-mode';
const BYTES_MAX = 256;
const REMAINING_MAX_MS = 24 * 3_600_000;
const writeContext = ({ gtrid, remainingMs, token }) => `${gtrid};remaining-ms=${remainingMs}${token && `;token=${token}`}`;
exports.writeContext = writeContext;
function readContext(text) {
    // In a malformed context, separators don't show where the token starts or ends. Other types may encode it.
    const shown = typeof text === 'string' ? JSON.stringify(text.slice(0, BYTES_MAX).replace(/(token).+/is, '$1...')) :
        `a value of type ${typeof text}`;
    const refuse = (why) => (0, errors_js_1.invalid)(`${shown} is not a valid transaction context: ${why}; pass the ` +
        `value of the header ${exports.TRANSACTION_HEADER} unchanged`);
    if (typeof text !== 'string')
        throw refuse('it is not a string');
    if (text.length > BYTES_MAX)
        throw refuse(`it has more than ${BYTES_MAX} bytes`);
    const [gtrid = '', ...fields] = text.split(';');
    if (!/^[\w.:-]{1,64}$/.test(gtrid))
        throw refuse('it does not begin with a gtrid');
    // Fields of later versions are skipped.
    const remaining = fields.find((field) => field.startsWith('remaining-ms='));
    if (!remaining)
        throw refuse('it lacks remaining-ms=<number>');
    const digits = remaining.slice('remaining-ms='.length);
    if (!/^\d{1,9}$/.test(digits) || Number(digits) > REMAINING_MAX_MS) {
        throw refuse(`remaining-ms must be from 0 to ${REMAINING_MAX_MS}`);
    }
    const token = fields.find((field) => field.startsWith('token='))?.slice('token='.length);
    if (token !== undefined && !/^[\w-]{1,64}$/.test(token)) {
        throw refuse("its token must be 1 to 64 letters, digits, '_' or '-'");
    }
    return { gtrid, remainingMs: Number(digits), token: token ?? '' };
}

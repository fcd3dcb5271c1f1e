"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.deniedWork = exports.isDenied = exports.mayAskAgain = exports.mayBeginAgain = void 0;
exports.serviceError = serviceError;
exports.toFailure = toFailure;
exports.isPassing = isPassing;
exports.toError = toError;
// Derives the cause of a failed call from gRPC's error, and decides whether to retry.
const grpc_js_1 = require("@grpc/grpc-js");
const messages_js_1 = require("../generated/messages.js");
const errors_js_1 = require("../values/errors.js");
const DETAIL_TYPE = 'type.googleapis.com/assent.v1.ErrorDetail';
const DETAIL_KEY = 'grpc-status-details-bin';
/** An error as gRPC reports it. `detail` is an encoded ErrorDetail. */
function serviceError(code, details, detail) {
    const metadata = new grpc_js_1.Metadata();
    if (detail)
        metadata.set(DETAIL_KEY, detail);
    const known = Object.values(grpc_js_1.status).find((one) => Object.is(one, code)) ?? grpc_js_1.status.UNKNOWN;
    return Object.assign(new Error(details), { code: known, details, metadata });
}
// Codes that the gRPC libraries never generate themselves.
const ONLY_SERVERS_SAY = new Set([
    grpc_js_1.status.INVALID_ARGUMENT, grpc_js_1.status.NOT_FOUND, grpc_js_1.status.ALREADY_EXISTS, grpc_js_1.status.FAILED_PRECONDITION,
    grpc_js_1.status.ABORTED, grpc_js_1.status.OUT_OF_RANGE, grpc_js_1.status.DATA_LOSS, grpc_js_1.status.PERMISSION_DENIED
]);
/** Undefined if the bytes do not parse: another program, such as a proxy, may have set them. */
function decoded(type, bytes) {
    try {
        return type.decode(bytes);
    }
    catch {
        return undefined;
    }
}
// Inside a google.rpc.Status, or bare as older servers send it.
function detailOf(error) {
    const [bytes] = error.metadata.get(DETAIL_KEY);
    if (!(bytes instanceof Buffer))
        return undefined;
    const outer = decoded(messages_js_1.StatusDetails, bytes);
    const found = outer?.details.find(({ typeUrl }) => typeUrl === DETAIL_TYPE);
    if (found)
        return decoded(messages_js_1.ErrorDetail, found.value);
    // A bare one may parse as a Status, but then its message is not that of the error.
    if (outer?.message === error.details || outer?.details.some(({ typeUrl }) => typeUrl.includes('/')))
        return undefined;
    return decoded(messages_js_1.ErrorDetail, bytes);
}
// The messages of gRPC and this package for a request that was not sent for lack of a connection.
const NEVER_SENT = /^(No connection established|Name resolution failed|no connection within)/;
// Removes gRPC's surrounding text: "No connection established. Last error: Error: connect ECONNREFUSED 127.0.0.1:7400.
// Resolution note: ".
function plain(details) {
    const [, inner] = /^No connection established\. Last error: (?:Error(?: \[\w+\])?: )?(.*?)\s*\.? Resolution note:/s
        .exec(details) ?? [];
    return inner === undefined ? details : `no connection: ${inner.replace(/ \(\d{4}-[^)]*\)$/, '')}`;
}
// The remedy for a failed connection attempt.
function hint(message) {
    if (message.includes('Last error: Failed to connect')) {
        return ': the server closed the connection immediately; it may require TLS and a client certificate signed by ' +
            "its CA: check tls.ca, tls.cert and tls.key, and the server's log";
    }
    if (/wrong version number|packet length too long/i.test(message)) {
        return ': the client uses TLS, but the server does not; configure TLS on both or on neither';
    }
    if (/certificate has expired|self.signed certificate|unable to (verify|get).*certificate/i.test(message)) {
        return ": the server's certificate has expired or is not signed by the CA in tls.ca; " +
            'check it with `assentctl certs show`';
    }
    if (/does not match certificate's altnames/i.test(message)) {
        return ": the server's certificate does not match the host name; use one that " +
            '`assentctl certs show` lists, or issue a certificate with that --host';
    }
    return '';
}
/** `doing` names the operation and the server; it begins the message. */
function toFailure(error, doing) {
    const detail = detailOf(error);
    const neverSent = detail === undefined && NEVER_SENT.test(error.details);
    return {
        code: error.code,
        message: `${doing}: ${plain(error.details || error.message)}${hint(error.details)}`,
        clear: detail !== undefined || ONLY_SERVERS_SAY.has(error.code) || neverSent,
        neverSent,
        reason: detail?.reason ?? 'UNSPECIFIED',
        retryDelayMs: detail?.retryDelayMs ?? 0,
        leader: detail?.leader ?? '',
        gtrid: detail?.gtrid ?? '',
    };
}
/** Whether a failed call to an agent is transient: the reply was lost, or the agent asks for a retry. */
function isPassing({ code, clear }) {
    switch (code) {
        case grpc_js_1.status.UNAVAILABLE:
            return true;
        case grpc_js_1.status.RESOURCE_EXHAUSTED:
            return clear; // Otherwise it is gRPC's own "message too large".
        case grpc_js_1.status.CANCELLED:
        case grpc_js_1.status.UNKNOWN:
        case grpc_js_1.status.INTERNAL:
        case grpc_js_1.status.DEADLINE_EXCEEDED:
            return !clear;
        default:
            return false;
    }
}
/** Begin may be retried after an ambiguous failure: that uses another id, and any transaction that it began expires at
 * its deadline. */
const mayBeginAgain = ({ code }) => code === grpc_js_1.status.UNAVAILABLE || code === grpc_js_1.status.RESOURCE_EXHAUSTED || code === grpc_js_1.status.DEADLINE_EXCEEDED;
exports.mayBeginAgain = mayBeginAgain;
const REQUEST_IS_WRONG = new Set([
    grpc_js_1.status.INVALID_ARGUMENT, grpc_js_1.status.FAILED_PRECONDITION, grpc_js_1.status.PERMISSION_DENIED, grpc_js_1.status.UNAUTHENTICATED,
    grpc_js_1.status.UNIMPLEMENTED
]);
/** Commit, Rollback and Get: any unexpected error leaves the outcome unknown, so retry unless the request itself is
 * invalid. */
const mayAskAgain = ({ code }) => !REQUEST_IS_WRONG.has(code);
exports.mayAskAgain = mayAskAgain;
const isDenied = ({ code }) => code === grpc_js_1.status.PERMISSION_DENIED;
exports.isDenied = isDenied;
/** The error for work in a transaction that the access policy has denied. */
const deniedWork = ({ message }, place) => new errors_js_1.AssentError('ACCESS_DENIED', message, { ...place, branchCause: 'PERMISSION' });
exports.deniedWork = deniedWork;
/** The error for a failed call to a coordinator. */
function toError(failure, gtrid) {
    const { code, reason, message } = failure;
    if ((0, exports.isDenied)(failure))
        return new errors_js_1.AssentError('ACCESS_DENIED', message, { gtrid });
    const retryable = (0, exports.mayAskAgain)(failure) && code !== grpc_js_1.status.NOT_FOUND;
    if (reason === 'NOT_ACTIVE' || reason === 'LIMIT' || reason === 'LOCK_LOST' || reason === 'UNKNOWN_RESOURCE') {
        return new errors_js_1.AssentError(reason, message, { gtrid, retryable });
    }
    return new errors_js_1.AssentError(code === grpc_js_1.status.UNIMPLEMENTED ? 'UNSUPPORTED' : retryable ? 'UNAVAILABLE' : 'INVALID_ARGUMENT', message, { gtrid, retryable });
}

// Derives the cause of a failed call from gRPC's error, and decides whether to retry.
import {Metadata, status, type ServiceError} from '@grpc/grpc-js';
import {ErrorDetail, StatusDetails, type Reason} from '../generated/messages.js';
import {AssentError, type ErrorDetails} from '../values/errors.js';

export interface Failure {
  readonly code: status;
  readonly message: string;
  /** The server itself returned the error (with an ErrorDetail, or a code that only servers use), or was never reached.
   * Otherwise it is a transport error, and the request may or may not have taken effect. */
  readonly clear: boolean;
  readonly neverSent: boolean;
  readonly reason: Reason;
  readonly retryDelayMs: number;
  readonly leader: string;
  readonly gtrid: string;
}

const DETAIL_TYPE = 'type.googleapis.com/assent.v1.ErrorDetail';
const DETAIL_KEY = 'grpc-status-details-bin';

/** An error as gRPC reports it. `detail` is an encoded ErrorDetail. */
export function serviceError(code: number, details: string, detail?: Buffer): ServiceError {
  const metadata = new Metadata();
  if (detail) metadata.set(DETAIL_KEY, detail);
  const known = Object.values(status).find((one): one is status => Object.is(one, code)) ?? status.UNKNOWN;
  return Object.assign(new Error(details), {code: known, details, metadata});
}

// Codes that the gRPC libraries never generate themselves.
const ONLY_SERVERS_SAY = new Set([
  status.INVALID_ARGUMENT, status.NOT_FOUND, status.ALREADY_EXISTS, status.FAILED_PRECONDITION,
  status.ABORTED, status.OUT_OF_RANGE, status.DATA_LOSS, status.PERMISSION_DENIED]);

/** Undefined if the bytes do not parse: another program, such as a proxy, may have set them. */
function decoded<T>(type: {decode(bytes: Uint8Array): T}, bytes: Uint8Array): T | undefined {
  try {
    return type.decode(bytes);
  } catch {
    return undefined;
  }
}

// Inside a google.rpc.Status, or bare as older servers send it.
function detailOf(error: ServiceError): ErrorDetail | undefined {
  const [bytes] = error.metadata.get(DETAIL_KEY);
  if (!(bytes instanceof Buffer)) return undefined;
  const outer = decoded(StatusDetails, bytes);
  const found = outer?.details.find(({typeUrl}) => typeUrl === DETAIL_TYPE);
  if (found) return decoded(ErrorDetail, found.value);
  // A bare one may parse as a Status, but then its message is not that of the error.
  if (outer?.message === error.details || outer?.details.some(({typeUrl}) => typeUrl.includes('/'))) return undefined;
  return decoded(ErrorDetail, bytes);
}

// The messages of gRPC and this package for a request that was not sent for lack of a connection.
const NEVER_SENT = /^(No connection established|Name resolution failed|no connection within)/;

// Removes gRPC's surrounding text: "No connection established. Last error: Error: connect ECONNREFUSED 127.0.0.1:7400.
// Resolution note: ".
function plain(details: string): string {
  const [, inner] = /^No connection established\. Last error: (?:Error(?: \[\w+\])?: )?(.*?)\s*\.? Resolution note:/s
    .exec(details) ?? [];
  return inner === undefined ? details : `no connection: ${inner.replace(/ \(\d{4}-[^)]*\)$/, '')}`;
}

// The remedy for a failed connection attempt.
function hint(message: string): string {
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
export function toFailure(error: ServiceError, doing: string): Failure {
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
export function isPassing({code, clear}: Failure): boolean {
  switch (code) {
    case status.UNAVAILABLE:
      return true;
    case status.RESOURCE_EXHAUSTED:
      return clear;  // Otherwise it is gRPC's own "message too large".
    case status.CANCELLED:
    case status.UNKNOWN:
    case status.INTERNAL:
    case status.DEADLINE_EXCEEDED:
      return !clear;
    default:
      return false;
  }
}

/** Begin may be retried after an ambiguous failure: that uses another id, and any transaction that it began expires at
 * its deadline. */
export const mayBeginAgain = ({code}: Failure): boolean =>
  code === status.UNAVAILABLE || code === status.RESOURCE_EXHAUSTED || code === status.DEADLINE_EXCEEDED;

const REQUEST_IS_WRONG = new Set([
  status.INVALID_ARGUMENT, status.FAILED_PRECONDITION, status.PERMISSION_DENIED, status.UNAUTHENTICATED,
  status.UNIMPLEMENTED]);

/** Commit, Rollback and Get: any unexpected error leaves the outcome unknown, so retry unless the request itself is
 * invalid. */
export const mayAskAgain = ({code}: Failure): boolean => !REQUEST_IS_WRONG.has(code);

export const isDenied = ({code}: Failure): boolean => code === status.PERMISSION_DENIED;

/** The error for work in a transaction that the access policy has denied. */
export const deniedWork = ({message}: Failure, place: Pick<ErrorDetails, 'gtrid' | 'resource'>): AssentError =>
  new AssentError('ACCESS_DENIED', message, {...place, branchCause: 'PERMISSION'});

/** The error for a failed call to a coordinator. */
export function toError(failure: Failure, gtrid?: string): AssentError {
  const {code, reason, message} = failure;
  if (isDenied(failure)) return new AssentError('ACCESS_DENIED', message, {gtrid});
  const retryable = mayAskAgain(failure) && code !== status.NOT_FOUND;
  if (reason === 'NOT_ACTIVE' || reason === 'LIMIT' || reason === 'LOCK_LOST' || reason === 'UNKNOWN_RESOURCE') {
    return new AssentError(reason, message, {gtrid, retryable});
  }
  return new AssentError(code === status.UNIMPLEMENTED ? 'UNSUPPORTED' : retryable ? 'UNAVAILABLE' : 'INVALID_ARGUMENT',
    message, {gtrid, retryable});
}

package assent.internal.transport;

import assent.internal.values.Causes;
import assent.internal.values.Checks;
import assent.v1.Common.ErrorDetail;
import assent.v1.Common.Reason;
import assent.v1.StatusDetailsOuterClass.StatusDetails;
import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import io.grpc.Metadata;
import io.grpc.Status;
import java.net.ConnectException;
import java.net.NoRouteToHostException;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.Objects;
import javax.net.ssl.SSLException;

/** A failed call to a coordinator or an agent. */
public final class CallFailure extends Exception {
  private static final long serialVersionUID = 1;
  private static final Metadata.Key<byte[]> DETAILS =
      Metadata.Key.of("grpc-status-details-bin", Metadata.BINARY_BYTE_MARSHALLER);

  private final Status.Code code;
  private final ErrorDetail detail;
  private final boolean neverSent;
  private boolean markedAmbiguous;

  CallFailure(String message, Status.Code code, ErrorDetail detail, boolean neverSent) {
    super(message);
    this.code = code;
    this.detail = detail;
    this.neverSent = neverSent;
  }

  /** A failure that this process has detected. The call may have taken effect. */
  CallFailure(String message, Status.Code code) {
    this(message, code, ErrorDetail.getDefaultInstance(), false);
  }

  /** Converts an error of gRPC. The message starts with {@code call}. */
  static CallFailure of(String call, Throwable error) {
    Status status = Status.fromThrowable(error);
    Throwable cause = status.getCause();
    boolean neverSent = status.getCode() == Status.Code.UNAVAILABLE && Causes.of(cause).anyMatch(
        one -> one instanceof ConnectException || one instanceof UnknownHostException
            || one instanceof NoRouteToHostException);
    String message = call + ": " + Objects.toString(status.getDescription(), status.getCode() + "")
        + (cause == null ? "" : " (" + Checks.shown(cause.toString(), 300) + ")");
    ErrorDetail detail = detailOf(Status.trailersFromThrowable(error));
    return new CallFailure(message + (detail.getSerializedSize() > 0 ? "" : hint(status)),
        status.getCode(), detail, neverSent);
  }

  private static String hint(Status status) {
    if (status.getCode() == Status.Code.UNIMPLEMENTED) {
      return "; the server does not implement this call: check its address and version";
    }
    if (Causes.find(status.getCause(), ConnectException.class) != null) {
      return "; is the server running at this address?";
    }
    if (Causes.find(status.getCause(), SSLException.class) != null) {
      return "; check that the server uses TLS, and both certificates with `assentctl certs show`";
    }
    return status.getCode() == Status.Code.UNAVAILABLE
        ? "; if the server requires TLS, set ClientOptions.tls or agentTls" : "";
  }

  /** The detail is inside a google.rpc.Status, or bare with {@code bare_error_details}. */
  private static ErrorDetail detailOf(Metadata trailers) {
    byte[] bytes = trailers == null ? null : trailers.get(DETAILS);
    if (bytes == null) {
      return ErrorDetail.getDefaultInstance();
    }
    StatusDetails status = parsed(StatusDetails.getDefaultInstance(), ByteString.copyFrom(bytes));
    boolean wrapped = !status.getMessage().isEmpty();
    for (StatusDetails.Any entry : status.getDetailsList()) {
      if (entry.getTypeUrl().endsWith("/assent.v1.ErrorDetail")) {
        return parsed(ErrorDetail.getDefaultInstance(), entry.getValue());
      }
      wrapped |= !entry.getTypeUrl().isEmpty();
    }
    return wrapped ? ErrorDetail.getDefaultInstance()
        : parsed(ErrorDetail.getDefaultInstance(), ByteString.copyFrom(bytes));
  }

  @SuppressWarnings("unchecked") // A message's parser returns that message's type.
  private static <T extends Message> T parsed(T empty, ByteString bytes) {
    try {
      return (T) empty.getParserForType().parseFrom(bytes);
    } catch (InvalidProtocolBufferException e) {
      return empty;
    }
  }

  public Status.Code code() {
    return code;
  }

  public ErrorDetail detail() {
    return detail;
  }

  public Duration retryDelay() {
    return Duration.ofMillis(Integer.toUnsignedLong(detail.getRetryDelayMs()));
  }

  /** Whether the server itself has refused the call. */
  public boolean answered() {
    return switch (code) {
      case INVALID_ARGUMENT, NOT_FOUND, ALREADY_EXISTS, FAILED_PRECONDITION, ABORTED, OUT_OF_RANGE,
          DATA_LOSS, PERMISSION_DENIED -> true;
      default -> detail.getSerializedSize() > 0;
    };
  }

  /** Whether no connection could be made. */
  public boolean neverSent() {
    return neverSent;
  }

  /** Whether this attempt, or an earlier one at an agent, may have taken effect. */
  public boolean ambiguous() {
    return markedAmbiguous || !(answered() || neverSent);
  }

  void markAmbiguous() {
    markedAmbiguous = true;
  }

  /** Whether the server has found the request invalid, and not merely over a limit. */
  public boolean invalid() {
    return code == Status.Code.INVALID_ARGUMENT && detail.getReason() != Reason.REASON_LIMIT;
  }

  public boolean denied() {
    return code == Status.Code.PERMISSION_DENIED;
  }

  public boolean isTransient() {
    return switch (code) {
      case UNAVAILABLE, RESOURCE_EXHAUSTED, DEADLINE_EXCEEDED, CANCELLED -> true;
      case INTERNAL, UNKNOWN -> !answered(); // grpc-java's codes for some broken connections.
      default -> false;
    };
  }

  /** For calls that ask for an outcome, which any unforeseen error leaves in doubt. */
  public boolean mayAskAgain() {
    return switch (code) {
      case INVALID_ARGUMENT, FAILED_PRECONDITION, UNAUTHENTICATED, PERMISSION_DENIED,
          UNIMPLEMENTED -> false;
      default -> true;
    };
  }
}

package assent.spring;

import assent.InvalidRequestException;
import assent.internal.transaction.Account;
import assent.internal.transaction.Unit;
import assent.internal.values.Causes;
import java.util.Set;
import java.util.concurrent.TimeoutException;

/** Lets an application acknowledge the failures of its calls to listed services. */
public final class Calls {
  /** By name, because each library is optional. */
  private static final Set<String> DECODING_ERRORS = Set.of("feign.codec.DecodeException",
      "org.springframework.core.codec.DecodingException",
      "org.springframework.http.converter.HttpMessageNotReadableException",
      "org.springframework.web.client.UnknownContentTypeException",
      "org.springframework.web.reactive.function.UnsupportedMediaTypeException");

  private Calls() {}

  private static boolean isOfDecoder(Throwable error) {
    return DECODING_ERRORS.contains(error.getClass().getName());
  }

  /**
   * Declares that the application handles the failure of a call, so that its transaction may
   * commit. It has no effect for a success, outside a transaction, or without safeguards.
   *
   * @param replyOrError an exception of the HTTP client or the circuit breaker, or a
   *     ResponseEntity, ClientHttpResponse, ClientResponse, HttpHeaders or feign.Response
   */
  public static void acknowledge(Object replyOrError) {
    if (replyOrError instanceof Throwable error) {
      boolean known = false;
      for (Throwable cause : Causes.of(error).toList()) {
        known |= FailedCalls.acknowledge(cause);
        known |= ReplyHeaders.callIdOf(cause).filter(FailedCalls::acknowledge).isPresent();
      }
      Unit unit = InheritedTransaction.unitOfCalls();
      if (!known && unit != null && Causes.find(error, TimeoutException.class) != null) {
        // Reactor's timeouts only cancel a call, which never sees their error.
        unit.outgoingCalls().lastCancelled().ifPresent(Account.Entry::acknowledge);
      } else if (!known && unit != null && Causes.of(error).anyMatch(Calls::isOfDecoder)) {
        unit.outgoingCalls().acknowledgeUnreadable(); // A decoder runs after the interceptors.
      }
    } else if (replyOrError != null) {
      FailedCalls.acknowledge(ReplyHeaders.callIdOf(replyOrError)
          .orElseThrow(() -> new InvalidRequestException("acknowledge has got a "
              + replyOrError.getClass().getName() + ": pass the call's exception or response")));
    }
  }
}

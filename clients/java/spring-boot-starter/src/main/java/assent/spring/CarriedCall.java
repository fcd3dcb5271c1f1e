package assent.spring;

import assent.InvalidRequestException;
import assent.ServiceCall;
import assent.Transaction;
import assent.internal.transaction.Account;
import assent.internal.transaction.OutgoingCalls;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.Supplier;

/**
 * A call that carries a transaction, until its response or its error. With safeguards, each of its
 * requests is collected: the first, those of a load balancer's retries, and those of redirects.
 */
final class CarriedCall implements AutoCloseable {
  static final String KEY_HEADER = "Idempotency-Key";

  private final OutgoingCalls calls;
  private final String context;
  private final Propagation propagation;
  private final List<Account.Entry> requests = new ArrayList<>();
  private Account.Request described;
  private boolean abandoned;
  private boolean closed;
  private volatile boolean redirectsChecked;

  CarriedCall(OutgoingCalls calls, String context, Propagation propagation) {
    this.calls = calls;
    this.context = context;
    this.propagation = propagation;
  }

  /** Before the first request. The key may be null. See {@link Account.Request}. */
  synchronized void describe(String method, String url, String key, Supplier<String> body) {
    described = new Account.Request(method, url, Objects.toString(key, ""), body);
  }

  /** For a transport that follows no redirect by itself. */
  Hop firstHop(String method, String url) {
    redirectsChecked = true;
    return new Hop(propagation.hosts(), url, method);
  }

  /** Sets the headers of the request that is about to be sent. */
  void addHeaders(BiConsumer<String, String> headers) {
    addHeaders(headers, described);
  }

  /** Sets the headers after a redirect. An unlisted host gets none. */
  void addHeaders(BiConsumer<String, String> headers, Hop hop) {
    if (hop.number() == 0) {
      addHeaders(headers);
    } else if (hop.carriesTransaction()) {
      addHeaders(headers, new Account.Request(hop.method(), hop.url(), "", () -> null));
    }
  }

  private synchronized void addHeaders(BiConsumer<String, String> headers,
      Account.Request request) {
    if (abandoned) {
      throw new InvalidRequestException(
          "the call " + request + " is not sent, because its caller no longer waits for it");
    }
    headers.accept(Transaction.HEADER, context);
    if (calls.collects()) {
      if (!awaitsReply()) { // Otherwise an earlier interceptor has begun this request.
        requests.add(calls.collect(request));
      }
      headers.accept(ServiceCall.HEADER, last().id());
    }
  }

  private Account.Entry last() {
    return requests.getLast();
  }

  /** Whether a collected request needs {@link #noteReply}. */
  synchronized boolean awaitsReply() {
    return !requests.isEmpty() && last().isRunning();
  }

  /**
   * Takes the reply to the last request. If it has a receipt, its body must have been read.
   *
   * @return the id by which {@link Calls#acknowledge} finds this call, or null if none is needed
   */
  synchronized String noteReply(int status, Collection<String> receipts) {
    if (!awaitsReply()) {
      return null;
    }
    calls.noteReply(last(), status, String.join(",", receipts));
    if (last().isKept()) {
      return null;
    }
    FailedCalls.add(last().id(), requests);
    return last().id();
  }

  void noteResponse() {
    if (!redirectsChecked) {
      propagation.warnOfRedirects();
    }
  }

  /** The application gets this error instead of the reply to the last request. */
  synchronized void noteError(Throwable error) {
    if (!requests.isEmpty()) {
      last().lose();
      FailedCalls.add(error, requests);
    }
  }

  synchronized void noteCancellation() {
    if (!requests.isEmpty()) {
      calls.noteCancellation(last());
    }
  }

  /** The application no longer waits for it, although its thread may go on. */
  synchronized void abandon(Throwable error) {
    abandoned = true;
    noteError(error);
    close();
  }

  @Override
  public synchronized void close() {
    if (!closed) {
      closed = true;
      if (awaitsReply()) {
        last().lose();
      }
      calls.end();
    }
  }
}

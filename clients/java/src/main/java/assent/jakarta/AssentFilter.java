package assent.jakarta;

import assent.AbortCause;
import assent.AbortedException;
import assent.AccessDeniedException;
import assent.Action;
import assent.AssentClient;
import assent.AssentException;
import assent.BranchCause;
import assent.InvalidRequestException;
import assent.JoinOptions;
import assent.OutcomeUnknownException;
import assent.ServiceCall;
import assent.Transaction;
import assent.UnavailableException;
import assent.internal.transaction.Invitation;
import assent.internal.transaction.ResumedJoin;
import assent.internal.transaction.TransactionContext;
import assent.internal.transaction.Unit;
import assent.internal.transport.CallFailure;
import assent.internal.values.Checks;
import assent.internal.values.Receipt;
import jakarta.servlet.DispatcherType;
import jakarta.servlet.Filter;
import jakarta.servlet.FilterChain;
import jakarta.servlet.ServletException;
import jakarta.servlet.ServletRequest;
import jakarta.servlet.ServletResponse;
import jakarta.servlet.http.HttpServletRequest;
import jakarta.servlet.http.HttpServletResponse;
import java.io.IOException;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.IntPredicate;

/**
 * Runs each request that has the header {@value assent.Transaction#HEADER} as a join, and sends the
 * response when the join has finished. A retry with the same Idempotency-Key header receives the
 * stored response. It does not authenticate callers: remove the header from public requests.
 */
public final class AssentFilter implements Filter {
  private static final String JOINED = AssentFilter.class.getName();

  /** Aborts the join of a request whose response has a failing status. */
  private static final class FailedResponse extends Exception {
    private static final long serialVersionUID = 1;

    FailedResponse(int status) {
      super("the handler responded with status " + status);
    }
  }

  private final AssentClient client;
  private volatile boolean required;
  private volatile int bodyBytesMax = 10 << 20;
  private volatile IntPredicate fails = status -> status >= 400;

  public AssentFilter(AssentClient client) {
    this.client = Checks.present("client", client);
  }

  /** Whether to refuse requests without a transaction. By default they pass unchanged. */
  public AssentFilter required(boolean value) {
    required = value;
    return this;
  }

  /**
   * Limits a request's declared length, and the data held in memory: the response of a join, and
   * the body of a request with an Idempotency-Key. Default: 10 MiB.
   */
  public AssentFilter bodyBytesMax(int value) {
    if (value < 1 || value > 1 << 30) {
      throw new InvalidRequestException("bodyBytesMax is " + value + ": pass 1 to " + (1 << 30));
    }
    bodyBytesMax = value;
    return this;
  }

  /** Selects the statuses below 500 with which a call fails. Default: 400 and above. */
  public AssentFilter fails(IntPredicate value) {
    fails = Checks.present("fails", value);
    return this;
  }

  @Override
  public void doFilter(ServletRequest anyRequest, ServletResponse anyResponse, FilterChain chain)
      throws IOException, ServletException {
    HttpServletRequest request = (HttpServletRequest) anyRequest;
    List<String> contexts = Collections.list(request.getHeaders(Transaction.HEADER));
    if (contexts.isEmpty() && !required || request.getAttribute(JOINED) != null
        || request.getDispatcherType() == DispatcherType.ERROR) {
      chain.doFilter(request, anyResponse);
      return;
    }
    request.setAttribute(JOINED, true);
    HeldResponse response = new HeldResponse((HttpServletResponse) anyResponse, bodyBytesMax);
    if (contexts.size() == 1) {
      serve(contexts.get(0), request, response, chain);
    } else {
      response.replace(400, "the request has " + contexts.size() + " headers " + Transaction.HEADER
          + ": call this service in a transaction, and send the header once");
    }
    response.send();
  }

  private void serve(String context, HttpServletRequest request, HeldResponse response,
      FilterChain chain) throws IOException, ServletException {
    String key = Objects.toString(request.getHeader("Idempotency-Key"), "");
    KeyedRequest keyed = key.isEmpty() ? null : new KeyedRequest(request);
    Invitation invitation;
    try {
      TransactionContext.parse(context);
      List<String> calls = Collections.list(request.getHeaders(ServiceCall.HEADER));
      String callId = Receipt.callIdOf(calls.isEmpty() ? null : String.join(",", calls));
      if (request.getContentLengthLong() > bodyBytesMax
          || keyed != null && !keyed.readBody(bodyBytesMax)) {
        response.replace(413, "the request body exceeds " + bodyBytesMax
            + " bytes: send less, or raise the service's bodyBytesMax");
        return;
      }
      String label = request.getMethod() + " " + request.getRequestURI();
      JoinOptions options = new JoinOptions(Checks.shown(label.replaceAll("[^ -~]", "?"), 125), key,
          keyed == null ? "" : keyed.fingerprint());
      invitation = new Invitation(context, callId, options, true);
    } catch (InvalidRequestException e) {
      response.replace(400, e.getMessage());
      return;
    }
    HeldRequest held = keyed == null ? new HeldRequest(request) : keyed;
    join(invitation, response, tx -> {
      if (Unit.current() instanceof ResumedJoin) {
        held.withholdContext();
      }
      chain.doFilter(held, response);
    });
  }

  private void join(Invitation invitation, HeldResponse response, Action<Exception> handler)
      throws IOException, ServletException {
    JoinOptions options = invitation.options();
    AtomicReference<String> receipt = new AtomicReference<>();
    AtomicBoolean ran = new AtomicBoolean();
    try {
      String stored = client.serve(invitation, receipt::set, tx -> {
        ran.set(true);
        handler.run(tx);
        response.complete();
        if (response.getStatus() >= 500 || fails.test(response.getStatus())) {
          if (response.getStatus() < 500 && Unit.current() instanceof ResumedJoin call) {
            call.throwIfDatabaseFailed(); // Hibernate's find reports that as a missing row.
          }
          throw new FailedResponse(response.getStatus());
        }
        return options.key().isEmpty() ? "" : response.store();
      });
      if (!ran.get() && !response.restore(stored)) {
        receipt.set(null);
        response.replace(409, "the work is done, but its stored result is not a response of this "
            + "service: use a different Idempotency-Key for each call");
      }
    } catch (FailedResponse e) {
      return; // The handler's response reports the failure.
    } catch (AssentException e) {
      response.replace(statusOf(e, ran.get(), !options.key().isEmpty()), e.getMessage());
    } catch (IOException | ServletException | RuntimeException e) {
      response.discard();
      throw e;
    } catch (Exception e) {
      response.discard();
      throw new ServletException(e);
    } finally {
      response.setReceipt(receipt.get());
    }
  }

  private static int statusOf(AssentException error, boolean ran, boolean keyed) {
    if (error instanceof UnavailableException || error instanceof OutcomeUnknownException) {
      return 503;
    } else if (error instanceof AbortedException aborted) {
      return aborted.abort().cause() == AbortCause.AGENT_UNREACHABLE
          || aborted.abort().branchCause() == BranchCause.UNAVAILABLE ? 503 : 409;
    } else if (error instanceof AccessDeniedException) {
      return 403;
    } else if (ran) {
      return 500;
    } else if (error.getCause() instanceof CallFailure refusal) {
      return keyed && refusal.invalid() ? 422 : 400;
    }
    // The request is valid, so only a closed client or the thread's own state can be invalid.
    return error instanceof InvalidRequestException ? 503 : 409;
  }
}

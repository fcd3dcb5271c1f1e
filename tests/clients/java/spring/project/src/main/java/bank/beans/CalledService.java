package bank.beans;

import assent.AssentClient;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;

/** Stands in for a called service: joins the caller's transaction on another thread. */
public final class CalledService implements Boundary {
  private final AssentClient assent;

  public CalledService(AssentClient assent) {
    this.assent = assent;
  }

  /** Waits for the join, and rethrows its exception. */
  @Override
  public void call(Work work) throws Exception {
    String context = assent.current().orElseThrow().context();
    FutureTask<Void> request = new FutureTask<>(() -> {
      assent.join(context, tx -> work.run());
      return null;
    });
    new Thread(request).start();
    try {
      request.get();
    } catch (ExecutionException e) {
      throw e.getCause() instanceof Exception ? (Exception) e.getCause() : e;
    }
  }
}

package assent;

import assent.internal.transaction.Batch;
import assent.internal.transaction.Bodies;
import assent.internal.transaction.Cluster;
import assent.internal.transaction.Invitation;
import assent.internal.transaction.Joins;
import assent.internal.transaction.Queries;
import assent.internal.transaction.RecordedMessages;
import assent.internal.transaction.RootUnit;
import assent.internal.transaction.SnapshotUnit;
import assent.internal.transaction.TestModeUnit;
import assent.internal.transaction.TransactionContext;
import assent.internal.transaction.Unit;
import assent.internal.values.Checks;
import assent.internal.values.Receipt;
import assent.internal.values.Settings;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * A connection to one Assent cluster. Share one among all threads, and close it at shutdown. It
 * stores nothing on disk, and its constructor waits for no server.
 */
public final class AssentClient implements AutoCloseable {
  private final Cluster cluster;
  private final Joins joins;
  private final Supplier<String> traceContext;

  /** Takes the addresses from ASSENT_COORDINATORS and ASSENT_AGENTS. */
  public AssentClient() {
    this(new ClientOptions());
  }

  /** Each argument is a list of HOST:PORT, separated by commas. */
  public AssentClient(String coordinators, String agents) {
    this(new ClientOptions().coordinators(coordinators).agents(agents));
  }

  public AssentClient(ClientOptions options) {
    cluster = new Cluster(options);
    joins = new Joins(cluster);
    traceContext = options.traceContext();
  }

  /** Like {@link #run(TransactionOptions, Action)}, with the default options. */
  public <E extends Exception> Result run(Action<E> action) throws E {
    return run(TransactionOptions.DEFAULT, action);
  }

  /**
   * Runs the action in a new transaction, and commits it. An exception rolls it back, and is
   * rethrown. After a transient error the action runs again, so it must have no other effects.
   * Meanwhile the thread's JDBC and JTA calls belong to the transaction.
   *
   * @throws AbortedException if nothing was committed
   * @throws OutcomeUnknownException if the transaction may have committed
   * @throws AlreadyCommittedException if a transaction with the same key has committed
   * @throws HeuristicException if a branch was ended outside Assent
   */
  public <E extends Exception> Result run(TransactionOptions options, Action<E> action) throws E {
    return Bodies.retry(cluster, () -> newUnit(options), withoutValue(action), options.retryFor())
        .result();
  }

  /** Like {@link #call(TransactionOptions, Work)}, with the default options. */
  public <T, E extends Exception> T call(Work<T, E> work) throws E {
    return call(TransactionOptions.DEFAULT, work);
  }

  /** Like {@link #run(TransactionOptions, Action)}, and returns the work's value. */
  public <T, E extends Exception> T call(TransactionOptions options, Work<T, E> work) throws E {
    return Bodies.retry(cluster, () -> newUnit(options), work, options.retryFor()).value();
  }

  /** Like {@link #snapshot(TransactionOptions, Work)}, with the default options. */
  public <T, E extends Exception> T snapshot(List<String> resources, Work<T, E> work) throws E {
    return snapshot(TransactionOptions.DEFAULT.resources(resources.toArray(String[]::new)), work);
  }

  /**
   * Runs reads that see each transaction in all of the options' resources or in none. They must
   * use {@link Transaction#execute}.
   */
  public <T, E extends Exception> T snapshot(TransactionOptions options, Work<T, E> work) throws E {
    Settings settings = withoutDataSources("a snapshot", options);
    return Bodies.retry(cluster, () -> new SnapshotUnit(cluster, settings), work,
        options.retryFor()).value();
  }

  /** Like {@link #batch(TransactionOptions, List)}, with the default options. */
  public BatchResult batch(List<BatchStatement> statements) {
    return batch(TransactionOptions.DEFAULT, statements);
  }

  /**
   * Runs up to 100 statements as one transaction, in one call to a coordinator. The statements of
   * one resource run together, and the resources follow the order of their first statements. It
   * retries and throws as {@link #run(TransactionOptions, Action)} does, but after a lost reply it
   * retries only with a key.
   */
  public BatchResult batch(TransactionOptions options, List<BatchStatement> statements) {
    return new Batch(cluster, withoutDataSources("a batch", options), statements).run();
  }

  private Settings withoutDataSources(String what, TransactionOptions options) {
    if (!options.dataSources().isEmpty()) {
      throw new InvalidRequestException(what + " takes no dataSources: agents run its statements");
    }
    return options.settings(traceContext);
  }

  /**
   * Runs the action in a caller's transaction, atomically. An exception aborts that transaction.
   * Reply to the caller only after this method has returned.
   *
   * @param context the caller's {@link Transaction#context}
   */
  public <E extends Exception> void join(String context, Action<E> action) throws E {
    join(context, JoinOptions.DEFAULT, tx -> {
      action.run(tx);
      return "";
    });
  }

  /**
   * Like {@link #join(String, Action)}, and returns the work's value. If a join with the same key
   * has finished in this transaction, returns that join's value and does not run the work.
   *
   * @throws KeyInUseException if a join with the same key is still running
   */
  public <E extends Exception> String join(String context, JoinOptions options,
      Work<String, E> work) throws E {
    return join(context, null, options, receipt -> { }, work);
  }

  /**
   * Like {@link #join(String, JoinOptions, Work)}, for a caller that may collect receipts.
   *
   * @param callId the request's header {@value ServiceCall#HEADER}, or null if it has none
   * @param receipts gets the reply's header {@value ServiceCall#RECEIPT_HEADER}, if it needs one,
   *     before this method returns or throws
   */
  public <E extends Exception> String join(String context, String callId, JoinOptions options,
      Consumer<String> receipts, Work<String, E> work) throws E {
    return serve(new Invitation(context, Receipt.callIdOf(callId), options, false),
        Checks.present("receipts", receipts), work);
  }

  /** For the servlet filters of this library. Not a stable API. */
  public <E extends Exception> String serve(Invitation invitation, Consumer<String> receipts,
      Work<String, E> work) throws E {
    if (cluster.isInTestMode() && !joins.parks(invitation)) {
      TransactionContext.parse(invitation.context());
      return call(TransactionOptions.DEFAULT.retryFor(Duration.ZERO), work);
    }
    return joins.run(invitation, receipts, work);
  }

  /** The calling thread's transaction, whether JTA, {@link #run} or {@link #join} began it. */
  public Optional<Transaction> current() {
    return Optional.ofNullable(Unit.current()).map(Unit::transaction);
  }

  /**
   * In test mode, the messages of committed transactions, oldest first. If a framework has wrapped
   * the test in a transaction, its messages follow, except those that a rollback has undone.
   */
  public List<PublishedMessage> publishedMessages() {
    return RecordedMessages.list(cluster);
  }

  /** In test mode, forgets the {@link #publishedMessages}. */
  public void clearPublishedMessages() {
    RecordedMessages.clear(cluster);
  }

  /** Waits for the outcome of any transaction. It is UNKNOWN if none arrives within the timeout. */
  public Result resolve(String gtrid, Duration timeout) {
    return Queries.resolve(cluster, gtrid, timeout);
  }

  /**
   * Acquires a named lock outside a transaction.
   *
   * @throws LockNotAvailableException if the wait timed out
   */
  public NamedLock lock(LockRequest request) {
    return cluster.lock(request);
  }

  /**
   * Runs one read-only query on several databases, as {@code assentctl ask} does. Fails unless all
   * of them answer.
   *
   * @param resources names or patterns; empty for all
   * @param reduce "union", "sum", "min", "max", "count" or "top:N"
   * @param consistent whether each transaction must be visible in all databases or in none
   */
  public Rows ask(String sql, List<String> resources, String reduce, boolean consistent,
      Duration timeout) {
    return Queries.ask(cluster, sql, resources, reduce, consistent, timeout);
  }

  /**
   * Rejects new work, waits for the transactions of other threads, and disconnects. It rolls back
   * the caller's own transactions, and JTA transactions that do not end within the commit timeout.
   * Finished joins that hold connections get up to 5 s for their decisions. An interrupt does not
   * end the wait.
   */
  @Override
  public void close() {
    cluster.close();
  }

  /** For the JTA packages of this library. Not a stable API. */
  public RootUnit newUnit(TransactionOptions options) {
    if (cluster.isInTestMode()) {
      return new TestModeUnit(cluster, options.settings(traceContext));
    }
    return new RootUnit(cluster, options.settings(traceContext),
        options.dataSources().stream().map(source -> source.sourceFor(cluster)).toList());
  }

  /** For the integrations of this project. Not a stable API. */
  public Cluster cluster() {
    return cluster;
  }

  private static <E extends Exception> Work<Void, E> withoutValue(Action<E> action) {
    return tx -> {
      action.run(tx);
      return null;
    };
  }
}

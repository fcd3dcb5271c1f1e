package assent;

import assent.internal.values.Checks;
import assent.internal.values.Settings;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** The settings of a transaction. Immutable: each method with a parameter returns a copy. */
public final class TransactionOptions implements Cloneable {
  public static final TransactionOptions DEFAULT = new TransactionOptions();

  private String label = "";
  private String key = "";
  private String traceparent = "";
  private Duration timeout = Duration.ZERO;
  private Duration retryFor = Duration.ofSeconds(30);
  private CommitProtocol protocol = CommitProtocol.TWO_PHASE;
  private boolean serializable;
  private boolean onePhase;
  private boolean waitApplied = true;
  private List<String> resources = List.of();
  private List<AssentDataSource> dataSources = List.of();

  private TransactionOptions() {}

  private TransactionOptions with(Consumer<TransactionOptions> change) {
    try {
      TransactionOptions copy = (TransactionOptions) clone();
      change.accept(copy);
      return copy;
    } catch (CloneNotSupportedException e) {
      throw new AssertionError(e);
    }
  }

  /** Shown by assentctl; at most 128 bytes. */
  public TransactionOptions label(String value) {
    return with(copy -> copy.label = Checks.text("label", value, 0, 128));
  }

  public String label() {
    return label;
  }

  /** An idempotency key of 1 to 128 bytes: only one transaction with this key commits. */
  public TransactionOptions key(String value) {
    return with(copy -> copy.key = Checks.text("key", value, 1, 128));
  }

  public String key() {
    return key;
  }

  /** The time within which the commit must start. Zero: the coordinator's default of 60 s. */
  public TransactionOptions timeout(Duration value) {
    Checks.duration("timeout", value, Duration.ZERO, Duration.ofDays(1));
    return with(copy -> copy.timeout = value);
  }

  public Duration timeout() {
    return timeout;
  }

  /** How long the work is retried after transient errors. Default: 30 s. */
  public TransactionOptions retryFor(Duration value) {
    Checks.duration("retryFor", value, Duration.ZERO, Duration.ofDays(1));
    return with(copy -> copy.retryFor = value);
  }

  public Duration retryFor() {
    return retryFor;
  }

  public TransactionOptions protocol(CommitProtocol value) {
    return with(copy -> copy.protocol = Checks.present("protocol", value));
  }

  public CommitProtocol protocol() {
    return protocol;
  }

  /** Makes the transaction serializable across its databases. */
  public TransactionOptions serializable(boolean value) {
    return with(copy -> copy.serializable = value);
  }

  public boolean serializable() {
    return serializable;
  }

  /**
   * Allows one-phase commit if one PostgreSQL connection does all the work. Some crashes then leave
   * the outcome unknown permanently, as in a local transaction.
   */
  public TransactionOptions onePhase(boolean value) {
    return with(copy -> copy.onePhase = value);
  }

  public boolean onePhase() {
    return onePhase;
  }

  /** False: the commit returns when the decision is durable, and does not wait for agents. */
  public TransactionOptions waitApplied(boolean value) {
    return with(copy -> copy.waitApplied = value);
  }

  public boolean waitApplied() {
    return waitApplied;
  }

  /** Resources that the work will certainly use through agents. Each saves a round trip. */
  public TransactionOptions resources(String... names) {
    Checks.count("resources", names.length, 0, 64);
    return with(copy -> copy.resources = Stream.of(names).distinct().toList());
  }

  public List<String> resources() {
    return resources;
  }

  /** Data sources that the work may use. Their connections are borrowed before it starts. */
  public TransactionOptions dataSources(AssentDataSource... sources) {
    Checks.count("dataSources", sources.length, 0, 64);
    return with(copy -> copy.dataSources = List.of(sources));
  }

  public List<AssentDataSource> dataSources() {
    return dataSources;
  }

  /** The W3C Trace Context of the caller's span. A malformed one, or null, is ignored. */
  public TransactionOptions traceparent(String value) {
    return with(copy -> copy.traceparent = Objects.toString(value, ""));
  }

  public String traceparent() {
    return traceparent;
  }

  Settings settings(Supplier<String> traceContext) {
    return new Settings(label, key, timeout, retryFor, protocol, serializable, onePhase,
        waitApplied, resources,
        traceparent.isEmpty() ? Objects.toString(traceContext.get(), "") : traceparent);
  }
}

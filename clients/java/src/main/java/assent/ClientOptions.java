package assent;

import assent.internal.values.Checks;
import assent.internal.values.Environment;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;

/** The settings of an {@link AssentClient}. Each setter returns this object. */
public final class ClientOptions {
  private String coordinators = System.getenv(Environment.COORDINATORS);
  private String agents = Environment.agents();
  private Tls tls;
  private Tls agentTls;
  private boolean tlsFromEnvironment = coordinators != null;
  private boolean hasAgentTls;
  private Timeouts timeouts = Timeouts.DEFAULT;
  private Supplier<String> traceContext = () -> "";
  private OutboxMessage.JsonEncoder json;
  private boolean localFirst;
  private boolean safeguards;
  private boolean testMode;
  private Duration promotionTimeout = Duration.ofSeconds(2);
  private int heldSessionsMax = 64;
  private Duration holdTimeout = Duration.ofSeconds(2);
  private String service;
  private Duration joinLockTimeout;
  private List<String> tenantSettings = List.of();
  private Supplier<String> tenant;

  /** HOST:PORT, separated by commas. Default: $ASSENT_COORDINATORS, or 127.0.0.1:7400. */
  public ClientOptions coordinators(String addresses) {
    coordinators = Checks.present("coordinators", addresses);
    tlsFromEnvironment = false;
    return this;
  }

  public String coordinators() {
    return coordinators == null ? "127.0.0.1:7400" : coordinators;
  }

  /**
   * HOST:PORT or RESOURCE=HOST:PORT, separated by commas. A resource may have several entries, and
   * the client uses whichever agent can serve it. Default: $ASSENT_AGENTS. For a resource without
   * any, the client asks the coordinators.
   */
  public ClientOptions agents(String addresses) {
    agents = Checks.present("agents", addresses);
    return this;
  }

  public String agents() {
    return agents == null ? "127.0.0.1:7410" : agents;
  }

  /** If false, {@link #agents()} is only a fallback for the agents that the coordinators name. */
  public boolean hasAgents() {
    return agents != null;
  }

  /** Null for plaintext. Default: $ASSENT_TLS_*, if the environment names the coordinators. */
  public ClientOptions tls(Tls value) {
    tls = value;
    tlsFromEnvironment = false;
    return this;
  }

  public Tls tls() {
    return tlsFromEnvironment ? Environment.tls() : tls;
  }

  /** Null for plaintext. Default: the files of $ASSENT_TLS_*, if the coordinators use them. */
  public ClientOptions agentTls(Tls value) {
    agentTls = value;
    hasAgentTls = true;
    return this;
  }

  public Tls agentTls() {
    Tls shared = tlsFromEnvironment && !hasAgentTls ? tls() : null;
    return shared == null ? agentTls
        : new Tls(shared.caFile(), shared.certFile(), shared.keyFile());
  }

  public ClientOptions timeouts(Timeouts value) {
    timeouts = Checks.present("timeouts", value);
    return this;
  }

  public Timeouts timeouts() {
    return timeouts;
  }

  /**
   * Supplies the W3C traceparent of the calling thread's span, or null, to every transaction whose
   * options have none.
   */
  public ClientOptions traceContext(Supplier<String> value) {
    traceContext = Checks.present("traceContext", value);
    return this;
  }

  public Supplier<String> traceContext() {
    return traceContext;
  }

  /** Encodes the payloads of messages that are neither bytes nor text. Default: none. */
  public ClientOptions json(OutboxMessage.JsonEncoder value) {
    json = Checks.present("json", value);
    return this;
  }

  public OutboxMessage.JsonEncoder json() {
    return json;
  }

  /**
   * Whether a transaction stays local to its database until it uses a second connection, passes its
   * context on, or otherwise needs a coordinator. Default: false.
   */
  public ClientOptions localFirst(boolean value) {
    localFirst = value;
    return this;
  }

  public boolean localFirst() {
    return localFirst;
  }

  /**
   * Whether to refuse code that could commit separately from its transaction, instead of logging a
   * warning. ASSENT_SAFEGUARDS=1 also turns them on. Default: false.
   */
  public ClientOptions safeguards(boolean value) {
    safeguards = value;
    return this;
  }

  public boolean safeguards() {
    return safeguards;
  }

  /** How long a local transaction waits for a leader when it needs one. Default: 2 s. */
  public ClientOptions promotionTimeout(Duration value) {
    Checks.duration("promotionTimeout", value, Duration.ofMillis(1), Duration.ofDays(1));
    promotionTimeout = value;
    return this;
  }

  public Duration promotionTimeout() {
    return promotionTimeout;
  }

  /**
   * How many connections finished joins may keep until their callers decide. Agents finish the
   * branches of the others. 0 turns holding off. Default: 64.
   */
  public ClientOptions heldSessionsMax(int value) {
    if (value < 0) {
      throw new InvalidRequestException("heldSessionsMax is " + value + ": pass 0 or more");
    }
    heldSessionsMax = value;
    return this;
  }

  public int heldSessionsMax() {
    return heldSessionsMax;
  }

  /** How long a finished join keeps its connections for the decision. Default: 2 s. */
  public ClientOptions holdTimeout(Duration value) {
    holdTimeout = Checks.duration("holdTimeout", value, Duration.ofMillis(1), Duration.ofDays(1));
    return this;
  }

  public Duration holdTimeout() {
    return holdTimeout;
  }

  /**
   * The name of this service, which must be equal in all its replicas. Services that share a
   * resource or an idempotency key need different names. Default: $ASSENT_SERVICE, or none.
   */
  public ClientOptions service(String name) {
    service = Checks.text("service", name, 0, 128);
    return this;
  }

  public String service() {
    return service == null ? Environment.service() : service;
  }

  /**
   * With safeguards, how long a called service waits for a lock, or for another call of the same
   * transaction. Zero leaves it to the database. Default: $ASSENT_JOIN_LOCK_TIMEOUT_MS, or 5 s.
   */
  public ClientOptions joinLockTimeout(Duration value) {
    joinLockTimeout = Checks.duration("joinLockTimeout", value, Duration.ZERO, Duration.ofDays(1));
    return this;
  }

  public Duration joinLockTimeout() {
    return joinLockTimeout == null ? Environment.joinLockTimeout() : joinLockTimeout;
  }

  /** The PostgreSQL settings to restore between calls, besides the role and search_path. */
  public ClientOptions tenantSettings(List<String> names) {
    for (String name : Checks.present("tenantSettings", names)) {
      if (!Checks.present("a tenant setting", name).matches("\\w+(\\.\\w+)*")) {
        throw new InvalidRequestException("tenantSettings has '" + Checks.shown(name, 80)
            + "': pass names such as app.tenant_id");
      }
    }
    tenantSettings = List.copyOf(names);
    return this;
  }

  public List<String> tenantSettings() {
    return tenantSettings;
  }

  /**
   * Supplies the calling thread's tenant, or null if it has none. With safeguards, a called service
   * aborts a transaction that asks for one session with two tenants. It needs this option if a data
   * source is not a plain pool, because its getConnection may then select a tenant.
   */
  public ClientOptions tenant(Supplier<String> value) {
    tenant = Checks.present("tenant", value);
    return this;
  }

  /** Null if it is not set. */
  public Supplier<String> tenant() {
    return tenant;
  }

  /**
   * For an application's own tests: no server is contacted, any JDBC driver is accepted, and the
   * databases of a transaction commit one after another, which is not atomic. Default: false.
   */
  public ClientOptions testMode(boolean value) {
    testMode = value;
    return this;
  }

  public boolean testMode() {
    return testMode;
  }
}

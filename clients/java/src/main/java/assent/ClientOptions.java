package assent;

import assent.internal.values.Checks;

/** The settings of an {@link AssentClient}. Each setter returns this object. */
public final class ClientOptions {
  private String coordinators = System.getenv("ASSENT_COORDINATORS");
  private String agents = System.getenv("ASSENT_AGENTS");
  private Tls tls;
  private Tls agentTls;
  private Timeouts timeouts = Timeouts.DEFAULT;

  /** HOST:PORT, separated by commas. Default: $ASSENT_COORDINATORS, or 127.0.0.1:7400. */
  public ClientOptions coordinators(String addresses) {
    coordinators = Checks.present("coordinators", addresses);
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

  /** TLS for the coordinators. Default: none. */
  public ClientOptions tls(Tls value) {
    tls = value;
    return this;
  }

  public Tls tls() {
    return tls;
  }

  /** TLS for the agents. Default: none. */
  public ClientOptions agentTls(Tls value) {
    agentTls = value;
    return this;
  }

  public Tls agentTls() {
    return agentTls;
  }

  public ClientOptions timeouts(Timeouts value) {
    timeouts = Checks.present("timeouts", value);
    return this;
  }

  public Timeouts timeouts() {
    return timeouts;
  }
}

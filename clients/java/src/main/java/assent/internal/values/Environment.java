package assent.internal.values;

import assent.InvalidRequestException;
import assent.Tls;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Locale;
import java.util.Objects;
import java.util.stream.Stream;

/** Reads the environment variables that all clients share. */
public final class Environment {
  public static final String COORDINATORS = "ASSENT_COORDINATORS";
  public static final String AGENTS = "ASSENT_AGENTS";
  static final String SAFEGUARDS = "ASSENT_SAFEGUARDS";
  private static final String SERVICE = "ASSENT_SERVICE";
  private static final String JOIN_LOCK_TIMEOUT = "ASSENT_JOIN_LOCK_TIMEOUT_MS";
  private static final String CA = "ASSENT_TLS_CA_FILE";
  private static final String CERT = "ASSENT_TLS_CERT_FILE";
  private static final String KEY = "ASSENT_TLS_KEY_FILE";
  private static final String SERVER_NAME = "ASSENT_TLS_SERVER_NAME";

  private Environment() {}

  /**
   * The name to report for an invalid value: the variable if it has that value, or else the option.
   */
  public static String source(String option, String variable, String value) {
    return value.equals(System.getenv(variable)) ? variable : option;
  }

  /** Null if the variable is unset or blank. */
  public static String agents() {
    String value = System.getenv(AGENTS);
    return value == null || value.isBlank() ? null : value;
  }

  static boolean safeguards() {
    String value = Objects.toString(System.getenv(SAFEGUARDS), "").strip();
    return switch (value.toLowerCase(Locale.ROOT)) {
      case "1", "true" -> true;
      case "0", "false", "" -> false;
      default ->
          throw new InvalidRequestException(SAFEGUARDS + " is '" + value + "': set it to 1 or 0");
    };
  }

  /** Empty if the variable is unset or blank. */
  public static String service() {
    return Checks.text(SERVICE, Objects.toString(get(SERVICE), "").strip(), 0, 128);
  }

  public static Duration joinLockTimeout() {
    String value = Objects.toString(get(JOIN_LOCK_TIMEOUT), "").strip();
    if (value.isEmpty()) {
      return Duration.ofSeconds(5);
    }
    long max = Duration.ofDays(1).toMillis();
    if (!value.matches("[0-9]{1,9}") || Long.parseLong(value) > max) {
      throw new InvalidRequestException(JOIN_LOCK_TIMEOUT + " is '" + Checks.shown(value, 40)
          + "': set it to 1 to " + max + " milliseconds, or to 0 for the database's timeout");
    }
    return Duration.ofMillis(Long.parseLong(value));
  }

  /** Null if no TLS variable is set. */
  public static Tls tls() {
    Stream.of(CERT, KEY, SERVER_NAME).forEach(variable -> require(variable, CA));
    require(CERT, KEY);
    require(KEY, CERT);
    return get(CA) == null ? null : new Tls(file(CA), file(CERT), file(KEY), get(SERVER_NAME));
  }

  private static void require(String variable, String needed) {
    if (get(variable) != null && get(needed) == null) {
      throw new InvalidRequestException(variable + " is set without " + needed + ": set both");
    }
  }

  private static Path file(String variable) {
    if (get(variable) == null) {
      return null;
    }
    Path file = Path.of(get(variable));
    Checks.pem(variable, file);
    return file;
  }

  private static String get(String variable) {
    String value = System.getenv(variable);
    return value == null || value.isEmpty() ? null : value;
  }
}

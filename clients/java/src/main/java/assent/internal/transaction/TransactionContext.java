package assent.internal.transaction;

import assent.InvalidRequestException;
import assent.Transaction;
import assent.internal.values.Checks;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;

/** The text that passes a transaction to another service. Its token is a secret. */
public record TransactionContext(String gtrid, long remainingMs, String token) {
  private static final int CHARS_MAX = 256;
  private static final Pattern GTRID = Pattern.compile("[A-Za-z0-9_.:-]{1,64}");
  private static final Pattern TOKEN = Pattern.compile("[A-Za-z0-9_-]{1,64}");
  private static final long DAY_MS = Duration.ofDays(1).toMillis();

  /** Unknown fields are skipped. */
  public static TransactionContext parse(String text) {
    if (text == null || text.isEmpty()) {
      throw new InvalidRequestException("the header '" + Transaction.HEADER + "' is missing: call "
          + "this service in a transaction, with the value of Transaction.context()");
    }
    if (text.length() > CHARS_MAX) {
      throw invalid(text, "it has more than " + CHARS_MAX + " characters");
    }
    List<String> fields = List.of(text.split(";", -1));
    String remaining = field(fields, "remaining-ms=");
    String token = field(fields, "token=");
    if (!GTRID.matcher(fields.get(0)).matches()) {
      throw invalid(text, "it does not begin with a gtrid");
    }
    if (remaining == null || !remaining.matches("[0-9]{1,18}")
        || Long.parseLong(remaining) > DAY_MS) {
      throw invalid(text, "it needs remaining-ms, from 0 to " + DAY_MS);
    }
    if (token != null && !TOKEN.matcher(token).matches()) {
      throw invalid(text, "its token must be 1 to 64 letters, digits, '_' or '-'");
    }
    return new TransactionContext(fields.get(0), Long.parseLong(remaining),
        Objects.toString(token, ""));
  }

  private static String field(List<String> fields, String prefix) {
    return fields.stream().filter(one -> one.startsWith(prefix)).findFirst()
        .map(one -> one.substring(prefix.length())).orElse(null);
  }

  private static InvalidRequestException invalid(String text, String why) {
    // In a malformed context, separators do not show where the token ends.
    return new InvalidRequestException("'"
        + Checks.shown(text, CHARS_MAX).replaceFirst("(?is)(token).+", "$1...")
        + "' is not a valid transaction context: " + why
        + "; pass the result of Transaction.context() unchanged");
  }

  String text() {
    return gtrid + ";remaining-ms=" + remainingMs + (token.isEmpty() ? "" : ";token=" + token);
  }

  @Override
  public String toString() {
    return gtrid;
  }
}

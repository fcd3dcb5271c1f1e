package assent.internal.values;

import static java.nio.charset.StandardCharsets.UTF_8;

import assent.PublishedMessage;
import assent.Sql;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/** The call of the SQL routine assent_publish_message. */
public final class PublishCall {
  /** The schema is explicit, because a tenant's search_path may lack it. */
  private static final String POSTGRESQL =
      "SELECT public.assent_publish_message(?, ?, CAST(? AS bytea), ?, ?, ?, ?, ";
  private static final String MYSQL = "CALL assent_publish_message(?, ?, ?, ?, ?, ?, ?, ";
  private static final Set<String> MISSING_OR_DENIED =
      Set.of("42883", "42501", "1305/42000", "1370/42000");

  private PublishCall() {}

  /** Each parameter is a String, a byte[] or null. */
  public static Sql of(PublishedMessage message, boolean postgresql) {
    Object[] values = {message.destination(), message.key(), message.payload(),
        message.headers().isEmpty() ? null : toJson(message.headers()), message.contentType(),
        message.route(), message.id().toString()};
    for (int i = 0; i < values.length; i++) {
      if (!postgresql && values[i] instanceof String text) {
        values[i] = text.getBytes(UTF_8); // The connection's character set would apply to text.
      }
    }
    return Sql.of((postgresql ? POSTGRESQL : MYSQL) + (message.payload() == null) + ")", values);
  }

  /** Headers have no control characters. */
  static String toJson(Map<String, String> headers) {
    return headers.entrySet().stream()
        .map(one -> '"' + one.getKey() + "\":\""
            + one.getValue().replace("\\", "\\\\").replace("\"", "\\\"") + '"')
        .collect(Collectors.joining(",", "{", "}"));
  }

  /**
   * The text to append to an error with this Abort.databaseCode; empty for most errors. MariaDB and
   * MySQL may report a missing routine as a missing privilege, so both have one remedy.
   */
  public static String remedy(String resource, String databaseCode) {
    return !MISSING_OR_DENIED.contains(databaseCode) ? ""
        : "; if the routine is missing, run 'assentctl resource init " + resource + " --outbox', "
            + "with --upgrade for an outbox of 0.4.0. The database user needs a grant of EXECUTE "
            + "on assent_publish_message";
  }
}

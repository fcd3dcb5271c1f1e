import assent.CommitProtocol;
import assent.Sql;
import assent.TransactionOptions;
import com.google.gson.annotations.SerializedName;
import java.math.BigDecimal;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/** One line of input. */
final class Command {
  /** The pools and limits of a service that holds its sessions. */
  static final class Lend {
    int size;
    @SerializedName("held_max") int heldMax;
    @SerializedName("hold_ms") long holdMs;
  }

  String op;
  List<String> coordinators;
  Map<String, List<String>> agents;
  String postgresql;
  Map<String, String> mariadb;
  @SerializedName("work_ms") long workMs;
  @SerializedName("promote_ms") Long promoteMs;
  List<String> own = List.of();
  String key = "";
  String label = "";
  String fingerprint = "";
  boolean retry;
  String context;
  String value;
  String resource;
  String sql;
  Long expect;
  List<Command> statements;
  String way;
  boolean commit;
  String name;
  @SerializedName("wait_ms") long waitMs;
  boolean shared;
  List<String> resources;
  String reduce;
  String gtrid;
  Map<String, String> tls;
  boolean pool;
  Lend lend;
  boolean serializable;
  @SerializedName("one_phase") boolean onePhase;
  @SerializedName("local_first") boolean localFirst;
  @SerializedName("timeout_ms") Long timeoutMs;
  String protocol = "2pc";
  String traceparent;
  String decimal;
  List<String> parameters;
  String path;
  boolean inside;

  Sql statement() {
    Sql statement = decimal == null ? Sql.of(sql) : Sql.of(sql, new BigDecimal(decimal));
    return expect == null ? statement : statement.expect(expect);
  }

  TransactionOptions options() {
    TransactionOptions options = TransactionOptions.DEFAULT.serializable(serializable)
        .onePhase(onePhase).traceparent(traceparent).protocol(switch (protocol) {
          case "3pc" -> CommitProtocol.THREE_PHASE;
          case "parallel" -> CommitProtocol.PARALLEL;
          default -> CommitProtocol.TWO_PHASE;
        });
    if (timeoutMs != null) {
      options = options.timeout(Duration.ofMillis(timeoutMs));
    }
    return key.isEmpty() ? options : options.key(key);
  }

  boolean beginsLocally() {
    return localFirst && key.isEmpty() && !serializable;
  }
}

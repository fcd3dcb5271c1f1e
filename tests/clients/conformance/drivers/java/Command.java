import assent.Sql;
import com.google.gson.annotations.SerializedName;
import java.util.List;
import java.util.Map;

/** One line of input. */
final class Command {
  String op;
  List<String> coordinators;
  Map<String, List<String>> agents;
  String postgresql;
  Map<String, String> mariadb;
  @SerializedName("work_ms") long workMs;
  List<String> own;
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

  Sql statement() {
    return expect == null ? Sql.of(sql) : Sql.of(sql).expect(expect);
  }
}

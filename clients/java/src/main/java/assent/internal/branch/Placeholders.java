package assent.internal.branch;

import assent.v1.Common.BranchStatements;
import com.google.protobuf.Message;
import java.util.List;

/** Completes the SQL of a promoted PostgreSQL branch with the value that identifies it. */
final class Placeholders {
  private Placeholders() {}

  static BranchStatements fill(BranchStatements statements, String value) {
    return (BranchStatements) replace(statements, value);
  }

  private static Object replace(Object field, String value) {
    if (field instanceof String text) {
      return text.replace("{}", value);
    }
    if (field instanceof List<?> items) {
      return items.stream().map(item -> replace(item, value)).toList();
    }
    if (field instanceof Message message) {
      Message.Builder copy = message.toBuilder();
      message.getAllFields().forEach((key, inner) -> copy.setField(key, replace(inner, value)));
      return copy.build();
    }
    return field;
  }
}

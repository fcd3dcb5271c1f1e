package assent.internal.branch;

import assent.AssentException;
import assent.v1.Common.BranchStatements;
import assent.v1.TransactionServiceOuterClass.RegisteredBranch;
import java.util.List;

/** Completes the SQL that a server has supplied with the values of one branch. */
final class Placeholders {
  /** The characters from U+0001 to this number stand for RegisteredBranch.values. */
  private static final int VALUES = 8;

  private Placeholders() {}

  /** Fails unless the values complete the reply's statements. */
  static List<String> valuesOf(RegisteredBranch reply) {
    if (!reply.getTemplateId().isEmpty()
        && (!reply.hasStatements() || reply.getValuesCount() != VALUES)) {
      throw new AssentException(reply.getResource() + ": the coordinator has named a template of "
          + "SQL that the client does not have, or has omitted its values", "", false, null);
    }
    return reply.getValuesList();
  }

  /** Without values, the text is not from a template. */
  static String expand(String text, List<String> values) {
    if (values.isEmpty()) {
      return text;
    }
    StringBuilder expanded = new StringBuilder(2 * text.length());
    int copied = 0;
    for (int i = 0; i < text.length(); i++) {
      char c = text.charAt(i);
      if (c >= 1 && c <= VALUES) {
        expanded.append(text, copied, i).append(values.get(c - 1));
        copied = i + 1;
      }
    }
    return copied == 0 ? text : expanded.append(text, copied, text.length()).toString();
  }

  /** Adds the value that identifies a promoted PostgreSQL branch. Only the checks contain it. */
  static BranchStatements fill(BranchStatements statements, String value) {
    BranchStatements.Builder filled = statements.toBuilder()
        .setOnePhaseCheck(statements.getOnePhaseCheck().replace("{}", value))
        .setOnePhaseCommit(statements.getOnePhaseCommit().replace("{}", value));
    for (int i = 0; i < statements.getPrepareCount(); i++) {
      filled.setPrepare(i, statements.getPrepare(i).replace("{}", value));
    }
    filled.getStepsBuilder()
        .setMarkerCheck(statements.getSteps().getMarkerCheck().replace("{}", value));
    return filled.build();
  }
}

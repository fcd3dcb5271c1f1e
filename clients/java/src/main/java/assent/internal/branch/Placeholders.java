package assent.internal.branch;

import assent.v1.Common.BranchStatements;

/** Completes the SQL of a promoted PostgreSQL branch with the value that identifies it. */
final class Placeholders {
  private Placeholders() {}

  /** Only the checks contain the placeholder. */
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

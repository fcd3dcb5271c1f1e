package assent.internal.branch;

import assent.InvalidRequestException;
import assent.v1.Common.BranchStatements;
import assent.v1.Common.BranchSteps;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Derives BranchSteps from the statements of a server that is older than that message. Those
 * statements no longer change, so this class is frozen. No other class parses branch SQL.
 * {@link PostgresqlBranchSql} and {@link CheckPlans} combine the steps, and add SQL around them.
 */
final class FallbackSteps {
  /** Unlike release_trap, it also succeeds if the trap is gone. */
  static final String RELEASE_ANY_TRAP = "CLOSE ALL";
  private static final Pattern BEGIN =
      Pattern.compile("BEGIN( ISOLATION LEVEL \\w+)?(?:; (.*))?", Pattern.DOTALL);
  private static final String ENDED = "the Assent transaction was ended on this connection";
  private static final String REFUSED = "COMMIT is not allowed in an Assent transaction";

  private FallbackSteps() {}

  static BranchSteps of(BranchStatements from, boolean postgresql, String gid, String mark) {
    BranchSteps.Builder steps = BranchSteps.newBuilder()
        .setSerializable(from.getBeginList().stream().anyMatch(one -> one.contains("SERIALIZABLE")))
        .setOtherSessionToken("session " + mark + " was reset");
    if (postgresql) {
      addPostgresql(from, "'" + gid + "'", steps);
    } else {
      steps.setTiedToSession(true).addAllCommit(onPrimary(from, from.getCommit()))
          .addAllRollback(onPrimary(from, from.getRollback()));
    }
    return steps.build();
  }

  private static void addPostgresql(BranchStatements from, String id, BranchSteps.Builder steps) {
    Matcher begin = BEGIN.matcher(String.join("; ", from.getBeginList()));
    if (!begin.matches()) {
      throw new InvalidRequestException(
          "unknown statement " + from.getBeginList() + ": upgrade the servers");
    }
    if (begin.group(1) != null) {
      steps.addBeginInside("SET TRANSACTION" + begin.group(1));
    }
    if (begin.group(2) != null) {
      steps.addBeginInside(begin.group(2));
    }
    steps.addCommit(from.getCommit()).addRollback(from.getRollback())
        .setMarker("SET LOCAL assent.enlisted = 'on'").setEndedToken(ENDED)
        .setMarkerCheck("SELECT (CASE WHEN current_setting('assent.enlisted', true) = 'on' "
            + "THEN '0' ELSE '" + ENDED + "' END)::int")
        .setCommitTrap("DECLARE assent_guard CURSOR WITH HOLD FOR "
            + "SELECT (CASE WHEN random() < 2 THEN '" + REFUSED + "' END)::int")
        .setTrapToken(REFUSED).setReleaseTrap(RELEASE_ANY_TRAP);
    if (from.getPrepareTells()) {
      steps.setPrepareCheckPlan(from.getPrepare(0).replace(id, "$1"))
          .setOnePhaseCheckPlan(from.getOnePhaseCheck().replace(id, "$1"));
    }
  }

  /** Only MariaDB has marks, and it has compound statements. */
  private static List<String> onPrimary(BranchStatements from, String sql) {
    String check = from.getCheckPrimary();
    if (check.isEmpty()) {
      return List.of(sql);
    }
    return from.getMark().isEmpty() ? List.of(check, sql)
        : List.of("BEGIN NOT ATOMIC " + check + "; " + sql + "; END");
  }
}

package assent.internal.api;

import assent.internal.branch.Guard;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.util.concurrent.atomic.AtomicLong;

/** A savepoint in a branch. Its name in SQL is generated, so the application's needs no quoting. */
final class BranchSavepoint implements Savepoint {
  private static final AtomicLong SERIALS = new AtomicLong();

  private final long serial = SERIALS.incrementAndGet();
  private final String name;

  BranchSavepoint(String name) {
    this.name = name;
  }

  static BranchSavepoint of(Object savepoint, Guard guard) throws SQLException {
    if (savepoint instanceof BranchSavepoint ours) {
      return ours;
    }
    throw guard.refuse("a savepoint from outside the transaction", "use one that it has set");
  }

  String sqlName() {
    return "assent_savepoint_" + serial;
  }

  @Override
  public int getSavepointId() throws SQLException {
    if (name != null) {
      throw new SQLException("the savepoint has a name, and so no id");
    }
    return (int) serial;
  }

  @Override
  public String getSavepointName() throws SQLException {
    if (name == null) {
      throw new SQLException("the savepoint has no name");
    }
    return name;
  }
}

package assent.internal.api;

import assent.internal.branch.Guard;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.util.concurrent.atomic.AtomicLong;

/** A savepoint in a branch. Its name in SQL is generated, so the application's needs no quoting. */
final class BranchSavepoint implements Savepoint {
  enum Action { SET, ROLL_BACK, RELEASE }

  private static final AtomicLong SERIALS = new AtomicLong();

  private final long serial = SERIALS.incrementAndGet();
  private final String name;
  private Savepoint ofDriver; // Null unless the driver has set the savepoint.

  BranchSavepoint(String name) {
    this.name = name;
  }

  static BranchSavepoint of(Object savepoint, Guard guard) throws SQLException {
    if (savepoint instanceof BranchSavepoint ours) {
      return ours;
    }
    throw guard.refuse("a savepoint from outside the transaction", "use one that it has set");
  }

  String sql(Action action) {
    return switch (action) {
      case SET -> "";
      case ROLL_BACK -> "ROLLBACK TO ";
      case RELEASE -> "RELEASE ";
    } + "SAVEPOINT assent_savepoint_" + serial;
  }

  void callDriver(Action action, Connection connection) throws SQLException {
    if (action == Action.SET) {
      ofDriver = name == null ? connection.setSavepoint() : connection.setSavepoint(name);
    } else if (ofDriver == null) {
      throw new SQLException("the savepoint belongs to another transaction", "3B001");
    } else if (action == Action.ROLL_BACK) {
      connection.rollback(ofDriver);
    } else {
      connection.releaseSavepoint(ofDriver);
    }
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

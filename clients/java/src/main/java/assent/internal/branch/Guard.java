package assent.internal.branch;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import assent.AbortedException;
import assent.BranchCause;
import assent.internal.drivers.DatabaseErrors;
import assent.internal.transport.Background;
import assent.internal.transport.Deadlines;
import assent.internal.values.Dialect;
import assent.internal.values.Screening;
import io.grpc.Deadline;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;

/** Decides which statements may run in a branch, and records what prevents its commit. */
public final class Guard {
  /** How long a rollback waits for a cancelled statement before it closes the connection. */
  private static final Duration STATEMENT_WAIT = Duration.ofSeconds(1);

  /** A call that has been admitted: the SQL to send, and its transaction control statements. */
  public record Admitted(String sql, List<Screening.Command> commands) {
    /** Whether an error in screening, or a savepoint, could hide the end of the transaction. */
    boolean needsMarker() {
      return sql.indexOf(';') >= 0
          || commands.stream().anyMatch(command -> command.kind() != Screening.Kind.OTHER);
    }
  }

  private final String resource;
  private final Set<String> savepoints = new HashSet<>(); // Savepoints set before the failure.
  private final List<Statement> running = new ArrayList<>(); // Null for other calls.
  private boolean serializable;
  private boolean tolerant;
  private boolean sealed;
  private boolean fatal;
  private int depth; // The number of nested BEGINs.
  private AbortedException failure; // The first failure that has not been undone.
  private AbortedException lastFailure; // The last failure, even if it has been undone.
  private AbortedException lost; // The loss of the connection, even after another failure.

  Guard(String resource) {
    this.resource = resource;
  }

  synchronized void requireSerializable() {
    serializable = true;
  }

  public synchronized boolean isSerializable() {
    return serializable;
  }

  /** From now on, an error prevents the commit only if the database has rolled back the work. */
  public synchronized void tolerateCaughtErrors() {
    tolerant = true;
  }

  synchronized boolean hasSavepoints() {
    return !savepoints.isEmpty();
  }

  /** The failure, or null. With {@code undone}, even one that a savepoint has undone. */
  public synchronized AbortedException failure(boolean undone) {
    return failure == null && undone ? lastFailure : failure;
  }

  synchronized void record(AbortedException error) {
    if (failure == null) {
      failure = error;
      lastFailure = error;
    }
    if (lost == null && error.abort().branchCause() == BranchCause.CONNECTION_LOST) {
      lost = error;
    }
  }

  /** Records a failure that no rollback to a savepoint undoes. */
  synchronized void recordFinal(AbortedException error) {
    record(error);
    fatal = true;
  }

  /** Records the error of a statement that the database has undone by itself. */
  synchronized void recordUndone(AbortedException error) {
    if (tolerant && !serializable) {
      lastFailure = error;
    } else {
      record(error);
    }
  }

  /** Replaces the failure by a better explanation. */
  synchronized void explain(AbortedException error) {
    failure = error;
    lastFailure = error;
    fatal = true;
  }

  /** Prevents the commit, and returns the error to throw. */
  public SQLException refuse(String what, String remedy) {
    return misuse(what + " is not allowed on a connection in an Assent transaction: " + remedy);
  }

  synchronized SQLException misuse(String message) {
    recordFinal(DatabaseErrors.failure(resource, message, BranchCause.MISUSE, null));
    return new SQLException(resource + ": " + message, "25000");
  }

  public static SQLException lateWork(String resource) {
    return new SQLException(resource + ": this call belongs to a transaction that has ended or "
        + "timed out: finish all work before the commit, or get a new connection", "25000");
  }

  /** Starts a call, which must be ended with {@link #leave}. */
  synchronized void enter(Statement statement) throws SQLException {
    if (sealed) {
      throw lateWork(resource);
    }
    if (lost != null) { // The driver may reconnect, and run the statement outside the branch.
      throw new SQLException(lost.getMessage(), "08003", lost);
    }
    running.add(statement);
  }

  synchronized void leave(Statement statement) {
    running.remove(statement);
    notifyAll();
  }

  /** Refuses the SQL, or turns a nested transaction into a savepoint if it is rewritable. */
  synchronized Admitted screen(String sql, Dialect dialect, boolean rewritable)
      throws SQLException {
    if (serializable) {
      Optional<String> why = Screening.whyNotSerializable(sql, dialect);
      if (why.isPresent()) {
        throw misuse(why.get());
      }
    }
    if (Screening.isPlain(sql)) {
      return new Admitted(sql, List.of());
    }
    List<Screening.Command> commands = Screening.commands(sql, dialect);
    for (Screening.Command command : commands) {
      switch (command.kind()) {
        case FORBIDDEN -> throw refuse(command.argument(), "remove the statement");
        case BEGIN, COMMIT, ROLLBACK -> {
          return screen(asSavepoint(command, rewritable && commands.size() == 1), dialect, false);
        }
        default -> { }
      }
    }
    return new Admitted(sql, commands);
  }

  private String asSavepoint(Screening.Command command, boolean rewritable) throws SQLException {
    Screening.Kind kind = command.kind();
    if (!rewritable || kind != Screening.Kind.BEGIN && depth == 0) {
      throw refuse(kind.name(), "remove the statement, or use a savepoint");
    }
    if (kind != Screening.Kind.BEGIN) {
      return (kind == Screening.Kind.COMMIT ? "RELEASE" : "ROLLBACK TO")
          + " SAVEPOINT assent_nested_" + depth--;
    }
    if (!command.argument().isEmpty() && !command.argument().equals("READ WRITE")) {
      throw refuse("BEGIN " + command.argument(), "set the mode before the first statement");
    }
    return "SAVEPOINT assent_nested_" + ++depth;
  }

  /** Returns its commands. */
  synchronized List<Screening.Command> succeeded(Admitted call) {
    for (Screening.Command command : call.commands()) {
      if (command.kind() == Screening.Kind.SAVEPOINT && failure == null) {
        savepoints.add(command.argument());
      } else if (command.kind() == Screening.Kind.SAVEPOINT) {
        savepoints.remove(command.argument());
      } else if (command.kind() == Screening.Kind.ROLLBACK_TO && !fatal
          && savepoints.contains(command.argument())) {
        failure = null;
      }
    }
    return call.commands();
  }

  /** Refuses all further calls. Unfinished work becomes a failure. */
  public synchronized void seal() {
    sealed = true;
    if (!running.isEmpty()) {
      recordFinal(DatabaseErrors.failure(resource, "a call on its connection was still running",
          BranchCause.STATEMENT_RUNNING, null));
    } else if (depth > 0) {
      record(DatabaseErrors.failure(resource,
          "a nested BEGIN on its connection has no COMMIT or ROLLBACK", BranchCause.MISUSE, null));
    }
  }

  /** False if a call keeps running. Closing the connection then rolls the work back. */
  boolean stopStatements() {
    for (Statement statement : runningStatements()) {
      try {
        statement.cancel();
      } catch (SQLException | RuntimeException e) {
        Background.LOG.log(System.Logger.Level.DEBUG, resource + ": cancel failed", e);
      }
    }
    return awaitIdle(STATEMENT_WAIT);
  }

  private synchronized List<Statement> runningStatements() {
    return running.stream().filter(Objects::nonNull).toList();
  }

  /** False if a call is still running after the timeout. */
  private synchronized boolean awaitIdle(Duration timeout) {
    Deadline giveUp = Deadlines.after(timeout);
    try {
      while (!running.isEmpty() && !giveUp.isExpired()) {
        NANOSECONDS.timedWait(this, giveUp.timeRemaining(NANOSECONDS));
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    return running.isEmpty();
  }
}

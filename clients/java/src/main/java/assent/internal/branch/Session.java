package assent.internal.branch;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import assent.internal.drivers.DriverConnection;
import assent.v1.Common.AppHeld;
import java.sql.SQLException;
import java.time.Duration;
import java.util.UUID;

/**
 * The state of a database session that is kept between transactions, including its right to vote
 * (docs/internals/protocols.md 5.1). One branch uses it at a time.
 */
final class Session {
  /** A pool that resets its connections removes the mark each time, so marking them is wasted. */
  private static final int LOSSES_MAX = 3;
  private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);

  private final CheckPlans plans = new CheckPlans();
  private String connectionId = "";
  private long handshakeId;
  private long identifiedAt;
  private String mark = newMark();
  private boolean marked;
  private String evidence = "";
  private boolean needsPosition;
  private int losses;
  private long checkedAt;
  private int checkedGeneration = -1;
  private Boolean mariadb;
  private volatile boolean exposed;

  private static String newMark() {
    return UUID.randomUUID().toString();
  }

  CheckPlans plans() {
    return plans;
  }

  boolean isMariadb(DriverConnection driver) throws SQLException {
    if (mariadb == null) {
      mariadb = driver.connection().getMetaData().getDatabaseProductVersion().contains("MariaDB");
    }
    return mariadb;
  }

  boolean isIdentified(long handshake) {
    return !connectionId.isEmpty() && handshakeId == handshake;
  }

  void identify(String id, long handshake) {
    reset();
    connectionId = id;
    handshakeId = handshake;
    identifiedAt = System.nanoTime();
  }

  AppHeld.Builder describe() {
    long ageMs = NANOSECONDS.toMillis(System.nanoTime() - identifiedAt);
    return AppHeld.newBuilder().setConnectionId(connectionId)
        .setAgeMs((int) Math.min(ageMs, Integer.MAX_VALUE));
  }

  /** Requests own votes, unless the session no longer tries. */
  AppHeld.Builder addMark(AppHeld.Builder held) {
    return held.setMark(mark).setEvidence(evidence).setPositions(!mark.isEmpty())
        .setProofs(!mark.isEmpty());
  }

  /** The session was reset or replaced. */
  void reset() {
    connectionId = "";
    checkedGeneration = -1;
    if (marked) {
      loseMark(false);
    }
  }

  /** Empty if the session no longer tries to vote. */
  String mark() {
    return mark;
  }

  boolean isMarked() {
    return marked;
  }

  void noteMarked() {
    marked = true;
  }

  void loseMark(boolean permanently) {
    losses += permanently ? LOSSES_MAX : 1;
    mark = losses < LOSSES_MAX ? newMark() : "";
    marked = false;
    evidence = "";
  }

  /** Whether an agent has verified this session. */
  boolean mayVote() {
    return !evidence.isEmpty();
  }

  void verify(String laterEvidence) {
    evidence = laterEvidence;
  }

  /** It keeps its mark, and an agent has to verify it again. */
  void dropEvidence() {
    evidence = "";
  }

  /** Whether its latest branch had BranchSteps.position. */
  boolean needsPosition() {
    return needsPosition;
  }

  void setNeedsPosition(boolean value) {
    needsPosition = value;
  }

  /** The token of a value "MARK TOKEN", which may be empty. Null without this session's mark. */
  String tokenOf(String value) {
    return !mark.isEmpty() && value.startsWith(mark + " ") ? value.substring(mark.length() + 1)
        : null;
  }

  /** The evidence for a ticket. */
  String vote(String token) {
    losses = 0;
    return evidence.replace("{}", token);
  }

  /** Whether check_primary is due. The generation is that of {@link ConnectionSource}. */
  boolean needsCheck(int generation) {
    return generation != checkedGeneration
        || System.nanoTime() - checkedAt > CHECK_INTERVAL.toNanos();
  }

  void noteChecked(int generation) {
    checkedGeneration = generation;
    checkedAt = System.nanoTime();
  }

  /** Whether the application has ever obtained the driver's connection, and may still use it. */
  boolean isExposed() {
    return exposed;
  }

  void expose() {
    exposed = true;
  }
}

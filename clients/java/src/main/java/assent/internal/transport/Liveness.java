package assent.internal.transport;

import assent.v1.TransactionServiceOuterClass.AttendReply;
import assent.v1.TransactionServiceOuterClass.AttendRequest;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;

/** Keeps a stream open at each leader, which then notices within seconds if this process dies. */
public final class Liveness {
  private static final Duration REOPEN_AFTER = Duration.ofMillis(500);
  private static final Duration RETRY_REFUSED_AFTER = Duration.ofMinutes(1);

  private final long clientId = newId();
  private final Set<Server> attended = ConcurrentHashMap.newKeySet();
  private final Background background;
  private final BooleanSupplier needed;

  /** A broken stream is reopened while {@code needed} is true, and otherwise at the next Begin. */
  public Liveness(Background background, BooleanSupplier needed) {
    this.background = background;
    this.needed = needed;
  }

  /** A random positive number. */
  public static long newId() {
    return UUID.randomUUID().getLeastSignificantBits() >>> 1;
  }

  public long clientId() {
    return clientId;
  }

  /** A transaction was begun at this leader. */
  public void attend(Server leader) {
    if (attended.contains(leader) || !attended.add(leader)) {
      return;
    }
    ClientCalls.asyncServerStreamingCall(leader.newCall(Verb.ATTEND, null),
        AttendRequest.newBuilder().setClient(clientId).build(), new StreamObserver<>() {
          @Override
          public void onNext(AttendReply reply) {}

          @Override
          public void onError(Throwable error) {
            ended(leader, CallFailure.of(leader.describe(Verb.ATTEND), error));
          }

          @Override
          public void onCompleted() {
            attended.remove(leader);
          }
        });
  }

  private void ended(Server leader, CallFailure failure) {
    if (!failure.mayAskAgain()) {
      Background.LOG.log(System.Logger.Level.WARNING, failure.getMessage());
      background.later(RETRY_REFUSED_AFTER, () -> attended.remove(leader));
      return;
    }
    attended.remove(leader);
    if (!failure.answered()) {
      background.later(REOPEN_AFTER, () -> {
        if (needed.getAsBoolean()) {
          attend(leader);
        }
      });
    }
  }
}

package assent.internal.transport;

import assent.v1.TransactionServiceOuterClass.ClientAnswer;
import assent.v1.TransactionServiceOuterClass.ClientCall;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/** A direct connection that carries any number of waiting calls. One thread reads all replies. */
final class SharedConnection {
  private final DirectConnection connection;
  private final Map<Long, CompletableFuture<ClientAnswer>> waiting = new ConcurrentHashMap<>();
  private final AtomicLong lastId = new AtomicLong();

  SharedConnection(DirectConnection connection) {
    this.connection = connection;
  }

  CompletableFuture<ClientAnswer> start(ClientCall call) {
    long id = lastId.incrementAndGet();
    CompletableFuture<ClientAnswer> answer = new CompletableFuture<>();
    waiting.put(id, answer);
    try {
      connection.sendCall(id, call);
    } catch (IOException e) {
      fail(e);
    }
    return answer;
  }

  /** Returns when the connection has broken, or has delivered no reply for this long. */
  void readReplies(Duration idleMax) {
    try {
      while (true) {
        DirectConnection.Frame frame = connection.receiveAnswer(Deadlines.after(idleMax));
        ClientAnswer answer = ClientAnswer.parseFrom(frame.payload());
        CompletableFuture<ClientAnswer> call = waiting.remove(frame.id());
        if (call != null) {
          call.complete(answer);
        }
      }
    } catch (IOException e) {
      fail(e);
    }
  }

  /** It closes first, so that a concurrent call fails when it is sent. */
  private void fail(IOException error) {
    close();
    waiting.values().forEach(call -> call.completeExceptionally(error));
  }

  void close() {
    connection.close();
  }
}

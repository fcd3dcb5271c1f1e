package assent.internal.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class ReportsTest {
  private static final String GTRID = "c.i.0000.1";

  /** The coordinator never replies, so a report is back in the queue only if its call has ended. */
  @Test
  void flushWaitsForTheReportOfTheBackgroundTask() throws IOException, InterruptedException {
    try (ServerSocketChannel silent =
            ServerSocketChannel.open().bind(new InetSocketAddress("127.0.0.1", 0));
        Coordinators coordinators = new Coordinators("127.0.0.1:" + silent.socket().getLocalPort(),
            null, Duration.ofSeconds(1))) {
      Reports reports = new Reports(coordinators);
      reports.add(GTRID, GTRID + ":pg");
      Thread.sleep(Reports.INTERVAL);
      Thread sender = Thread.ofPlatform().daemon().start(reports::sendDue);
      try (SocketChannel _ = accept(silent, sender)) {
        reports.flush();
        assertEquals(List.of(GTRID + ":pg"),
            reports.take(Routes.groupOf(GTRID)).stream().map(Reports.Finished::gid).toList());
      }
    }
  }

  /** Null if the sender has ended: on a busy machine, its call can expire before it connects. */
  private static SocketChannel accept(ServerSocketChannel server, Thread sender)
      throws IOException, InterruptedException {
    server.configureBlocking(false);
    SocketChannel connection = null;
    while (connection == null && !sender.join(Duration.ofMillis(10))) {
      connection = server.accept();
    }
    return connection;
  }
}

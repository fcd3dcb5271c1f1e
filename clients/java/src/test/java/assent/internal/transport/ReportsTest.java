package assent.internal.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class ReportsTest {
  private static final String GTRID = "c.i.0000.1";

  /** The coordinator never replies, so a report is back in the queue only if its call has ended. */
  @Test
  void flushWaitsForTheReportOfTheBackgroundTask() throws IOException, InterruptedException {
    try (ServerSocket silent = new ServerSocket(0, 0, InetAddress.getByName("127.0.0.1"));
        Coordinators coordinators =
            new Coordinators("127.0.0.1:" + silent.getLocalPort(), null, Duration.ofSeconds(1))) {
      Reports reports = new Reports(coordinators);
      reports.add(GTRID, GTRID + ":pg");
      Thread.sleep(Reports.INTERVAL);
      Thread.ofPlatform().daemon().start(reports::sendDue);
      try (Socket _ = silent.accept()) {
        reports.flush();
        assertEquals(List.of(GTRID + ":pg"),
            reports.take(Routes.groupOf(GTRID)).stream().map(Reports.Finished::gid).toList());
      }
    }
  }
}

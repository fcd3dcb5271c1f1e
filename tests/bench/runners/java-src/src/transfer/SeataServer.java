package transfer;

import static java.util.concurrent.TimeUnit.MILLISECONDS;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Starts Seata's server as a child process, with the JVM options of this one. */
final class SeataServer {
  private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

  private SeataServer() {}

  /** Returns its address as HOST:PORT, once it listens. Call it on the main thread. */
  static String start(Path folder) throws IOException, InterruptedException {
    int port = freePort();
    Path log = folder.resolve("seata-server.log");
    Process server = new ProcessBuilder(command(folder, port)).directory(folder.toFile())
        .redirectErrorStream(true).redirectOutput(log.toFile()).start();
    while (!listens(port)) {
      if (server.waitFor(100, MILLISECONDS)) {
        throw new IOException("Seata's server has exited:\n" + Files.readString(log));
      }
    }
    return LOOPBACK.getHostAddress() + ":" + port;
  }

  private static List<String> command(Path folder, int port) {
    // The kernel kills the server when the calling thread ends, even if this process is killed.
    List<String> command = new ArrayList<>(List.of("setpriv", "--pdeathsig", "KILL"));
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    ManagementFactory.getRuntimeMXBean().getInputArguments().stream()
        .filter(option -> option.startsWith("-X")).forEach(command::add);
    command.addAll(List.of("-cp", System.getProperty("bench.seata-server"),
        "-Dio.netty.bootstrap.extensions=serviceload", // Finds LoopbackListener.
        "-Dserver.port=-1", // No console.
        "-Dseata.metrics.enabled=false",
        "-Dlogging.config=classpath:logback.xml",
        "-Dlogging.file.path=" + folder,
        "-Dseata.store.mode=file",
        "-Dseata.store.file.dir=" + folder.resolve("sessions"),
        "-Dseata.store.file.flush-disk-mode=sync",
        // The databases commit concurrently, on the common pool. With its default size on two
        // cores, each commit would start a thread.
        "-Dseata.server.enable-parallel-handle-branch=true",
        "-Djava.util.concurrent.ForkJoinPool.common.parallelism=128",
        // The host only appears in the ids of transactions, and Seata refuses 127.0.0.1.
        "io.seata.server.ServerApplication", "-h", "127.0.0.2", "-p", String.valueOf(port)));
    return command;
  }

  private static int freePort() throws IOException {
    try (ServerSocket socket = new ServerSocket(0, 1, LOOPBACK)) {
      return socket.getLocalPort();
    }
  }

  private static boolean listens(int port) throws IOException {
    try {
      new Socket(LOOPBACK, port).close();
      return true;
    } catch (ConnectException refused) {
      return false;
    }
  }
}

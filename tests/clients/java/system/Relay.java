import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;

/** Forwards TCP connections to a server of the test, counts requests, and injects faults. */
final class Relay implements AutoCloseable {
  /** Runs before a request is forwarded. */
  interface Hook {
    void run() throws Exception;
  }

  private final ServerSocket listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
  private final List<Socket> sockets = new CopyOnWriteArrayList<>();
  private final List<String> requests = new CopyOnWriteArrayList<>();
  private final Map<String, Hook> hooks = new ConcurrentHashMap<>();
  private volatile boolean losesReplies;
  private volatile String cutsAfter;

  Relay(String target) throws IOException {
    URI to = URI.create("//" + target);
    spawn(() -> {
      while (true) {
        Socket client = listener.accept();
        Socket server = new Socket(to.getHost(), to.getPort());
        sockets.addAll(List.of(client, server));
        client.setTcpNoDelay(true);
        server.setTcpNoDelay(true);
        AtomicBoolean awaitsReply = new AtomicBoolean();
        AtomicBoolean cut = new AtomicBoolean();
        spawn(() -> forwardRequests(client, server, awaitsReply, cut));
        spawn(() -> forwardReplies(server, client, awaitsReply, cut));
      }
    });
  }

  String address() {
    return "127.0.0.1:" + listener.getLocalPort();
  }

  /** One entry for each round trip since the last call. */
  List<String> takeRequests() {
    List<String> taken = List.copyOf(requests);
    requests.clear();
    return taken;
  }

  /** Once, for the next request that contains the text. */
  void before(String text, Hook hook) {
    hooks.put(text, hook);
  }

  /** Delivers the next request that contains the text, and closes its connection at the reply. */
  void cutAfter(String text) {
    cutsAfter = text;
  }

  void loseReplies(boolean lose) {
    losesReplies = lose;
  }

  private void forwardRequests(Socket from, Socket to, AtomicBoolean awaitsReply, AtomicBoolean cut)
      throws Exception {
    byte[] buffer = new byte[1 << 16];
    try (from; to) {
      for (int size; (size = from.getInputStream().read(buffer)) > 0;) {
        String text = new String(buffer, 0, size, StandardCharsets.ISO_8859_1);
        if (!awaitsReply.getAndSet(true)) {
          requests.add(text);
        }
        for (String trigger : hooks.keySet()) {
          Hook hook = text.contains(trigger) ? hooks.remove(trigger) : null;
          if (hook != null) {
            hook.run();
          }
        }
        String cutText = cutsAfter;
        if (cutText != null && text.contains(cutText)) {
          cutsAfter = null;
          cut.set(true);
        }
        to.getOutputStream().write(buffer, 0, size);
      }
    }
  }

  private void forwardReplies(Socket from, Socket to, AtomicBoolean awaitsReply, AtomicBoolean cut)
      throws IOException {
    byte[] buffer = new byte[1 << 16];
    try (from; to) {
      for (int size; (size = from.getInputStream().read(buffer)) > 0 && !cut.get();) {
        awaitsReply.set(false);
        if (!losesReplies) {
          to.getOutputStream().write(buffer, 0, size);
        }
      }
    }
  }

  private static void spawn(Hook task) {
    Thread thread = new Thread(() -> {
      try {
        task.run();
      } catch (IOException closed) {
        return;
      } catch (Exception e) {
        throw new IllegalStateException(e);
      }
    });
    thread.setDaemon(true);
    thread.start();
  }

  @Override
  public void close() throws IOException {
    listener.close();
    disconnect();
  }

  void disconnect() throws IOException {
    for (Socket socket : sockets) {
      socket.close();
    }
  }
}

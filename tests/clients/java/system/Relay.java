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
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.UnaryOperator;

/** Forwards TCP connections to a server of the test, counts requests, and injects faults. */
final class Relay implements AutoCloseable {
  /** Runs before a request is forwarded. */
  interface Hook {
    void run() throws Exception;
  }

  private static final int FRAME_HEADER_BYTES = 13;
  private static final int REPLIES_KEPT_BYTES = 1 << 14;
  private static final char DIRECT = 0xA5;
  /** The calls on a direct connection, by their first byte: the tag of a field of ClientCall. */
  private static final Map<Character, String> CALLS = Map.of('\022', "Begin", '\032', "Commit",
      '\042', "Rollback", '\052', "Get", '\062', "ReportFinished", '\122', "StartJoin",
      '\132', "FinishJoin", '\142', "AwaitJoin", '\152', "AddBranch");
  private static final char UNKNOWN_CALL = '\172';

  private final ServerSocket listener = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
  private final List<Socket> sockets = new CopyOnWriteArrayList<>();
  private final List<String> requests = new CopyOnWriteArrayList<>();
  private final AtomicReference<String> replies = new AtomicReference<>("");
  private final Map<String, Hook> hooks = new ConcurrentHashMap<>();
  private final AtomicInteger directRoundTrips = new AtomicInteger();
  private volatile boolean losesReplies;
  private volatile boolean olderLeader;
  private volatile String cutsAfter;
  private volatile UnaryOperator<String> rewrite = text -> text;

  Relay(String target) throws IOException {
    URI to = URI.create("//" + target);
    spawn(() -> {
      while (true) {
        Socket client = listener.accept();
        Socket server;
        try {
          server = new Socket(to.getHost(), to.getPort());
        } catch (IOException restarting) {
          client.close();
          continue;
        }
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

  /** Like {@link #takeRequests}, with the names of a coordinator's calls, and without pings. */
  List<String> takeCalls() {
    return takeRequests().stream().filter(text -> text.length() != FRAME_HEADER_BYTES)
        .map(Relay::callOf).toList();
  }

  /** Whether {@link #takeCalls} would return this call. */
  boolean hasReceived(String call) {
    return requests.stream().map(Relay::callOf).anyMatch(call::equals);
  }

  /** The replies since the last call, or their end if they are long. */
  String takeReplies() {
    return replies.getAndSet("");
  }

  private static String callOf(String text) {
    boolean frame = text.length() > FRAME_HEADER_BYTES && text.startsWith("\0\0\5", 2);
    return frame ? CALLS.getOrDefault(text.charAt(FRAME_HEADER_BYTES), "other") : "other";
  }

  /** The most round trips that one direct connection has carried. */
  int directRoundTrips() {
    return directRoundTrips.get();
  }

  void resetDirectRoundTrips() {
    directRoundTrips.set(0);
  }

  /** The number of accepted connections. */
  int connections() {
    return sockets.size() / 2;
  }

  /** As after a restart in a version without AddBranch and AwaitJoin, or in the current one. */
  void actAsOlderLeader(boolean older) throws IOException {
    olderLeader = older;
    disconnect();
  }

  /** Renames those calls, so that the coordinator answers UNIMPLEMENTED. */
  private static String forOlderLeader(String text) {
    StringBuilder renamed =
        new StringBuilder(text.replace("AddBranch", "NoSuchOne").replace("AwaitJoin", "NoSuchTwo"));
    if (List.of("AddBranch", "AwaitJoin").contains(callOf(text))) {
      renamed.setCharAt(FRAME_HEADER_BYTES, UNKNOWN_CALL);
    }
    return renamed.toString();
  }

  /** Once, for the next request that contains the text. */
  void before(String text, Hook hook) {
    hooks.put(text, hook);
  }

  /** Delivers the next request that contains the text, and closes its connection at the reply. */
  void cutAfter(String text) {
    cutsAfter = text;
  }

  /** In all further requests. The texts must have the same length. */
  void replace(String original, String replacement) {
    rewrite = text -> text.replace(original, replacement);
  }

  void loseReplies(boolean lose) {
    losesReplies = lose;
  }

  private void forwardRequests(Socket from, Socket to, AtomicBoolean awaitsReply, AtomicBoolean cut)
      throws Exception {
    byte[] buffer = new byte[1 << 16];
    boolean direct = false;
    int roundTrips = 0;
    try (from; to) {
      for (int size; (size = from.getInputStream().read(buffer)) > 0;) {
        String text = new String(buffer, 0, size, StandardCharsets.ISO_8859_1);
        direct |= roundTrips == 0 && text.charAt(0) == DIRECT;
        if (!awaitsReply.getAndSet(true)) {
          requests.add(text);
          roundTrips++;
          directRoundTrips.accumulateAndGet(direct ? roundTrips : 0, Math::max);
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
        to.getOutputStream().write(rewrite.apply(olderLeader ? forOlderLeader(text) : text)
            .getBytes(StandardCharsets.ISO_8859_1));
      }
    }
  }

  private void forwardReplies(Socket from, Socket to, AtomicBoolean awaitsReply, AtomicBoolean cut)
      throws IOException {
    byte[] buffer = new byte[1 << 16];
    try (from; to) {
      for (int size; (size = from.getInputStream().read(buffer)) > 0 && !cut.get();) {
        replies.accumulateAndGet(new String(buffer, 0, size, StandardCharsets.ISO_8859_1),
            (old, text) -> old.substring(Math.max(old.length() - REPLIES_KEPT_BYTES, 0)) + text);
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

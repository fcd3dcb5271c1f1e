import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.MINUTES;

import assent.AssentClient;
import assent.JoinOptions;
import assent.ServiceCall;
import assent.Transaction;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.Semaphore;

/**
 * A server that describes each request in its response. /302?URL and /307?URL redirect, and /slow
 * waits for a permit. /login sets a cookie, and /length reports whether the body was streamed. It
 * joins the transaction of a collected call that it does not redirect, except at /unjoined.
 */
final class Recorder {
  private static final AssentClient CLIENT = new AssentClient();

  final BlockingQueue<String> contexts = new LinkedBlockingQueue<>();
  final Semaphore slowResponses = new Semaphore(0);
  final int port;
  final String url;

  Recorder() {
    System.setProperty("sun.net.httpserver.nodelay", "true");
    // By default it closes an idle connection after 30 s, possibly just as a pool reuses it.
    System.setProperty("sun.net.httpserver.idleInterval", "3600");
    try {
      HttpServer server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
      server.createContext("/", this::answer);
      server.setExecutor(Executors.newCachedThreadPool());
      server.start();
      port = server.getAddress().getPort();
      url = "http://127.0.0.1:" + port;
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private void answer(HttpExchange exchange) throws IOException {
    try (exchange) {
      String context = exchange.getRequestHeaders().getFirst(Transaction.HEADER);
      String body = new String(exchange.getRequestBody().readAllBytes(), UTF_8);
      String path = exchange.getRequestURI().getPath();
      String call = exchange.getRequestHeaders().getFirst(ServiceCall.HEADER);
      if (call != null && !path.startsWith("/30") && !path.equals("/unjoined")) {
        CLIENT.join(context, call, JoinOptions.DEFAULT,
            receipt -> exchange.getResponseHeaders().set(ServiceCall.RECEIPT_HEADER, receipt),
            tx -> "");
      }
      contexts.add(String.valueOf(context));
      if (path.startsWith("/30")) {
        exchange.getResponseHeaders().set("Location", exchange.getRequestURI().getQuery());
        exchange.sendResponseHeaders(Integer.parseInt(path.substring(1)), -1);
        return;
      }
      if (path.equals("/slow") && !slowResponses.tryAcquire(1, MINUTES)) {
        throw new IOException("no test has permitted the response");
      }
      byte[] reply = String.join(" ", context == null ? "separate" : "joined",
          exchange.getRequestMethod(), body,
          exchange.getRequestHeaders().containsKey("Authorization") ? "authorized" : "",
          exchange.getRequestHeaders().containsKey("Cookie") ? "known" : "",
          path.equals("/length") && !exchange.getRequestHeaders().containsKey("Content-Length")
              ? "streamed" : "")
          .replaceAll(" +", " ").strip().getBytes(UTF_8);
      if (path.equals("/login")) {
        exchange.getResponseHeaders().set("Set-Cookie", "session=1");
      }
      exchange.getResponseHeaders().set("Content-Type", "text/plain");
      exchange.sendResponseHeaders(200, reply.length);
      exchange.getResponseBody().write(reply);
    } catch (InterruptedException e) {
      throw new IOException(e);
    } catch (RuntimeException e) {
      e.printStackTrace(); // The server only closes the connection.
      throw e;
    }
  }
}

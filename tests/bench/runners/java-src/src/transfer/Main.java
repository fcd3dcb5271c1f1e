package transfer;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/**
 * The transfers of tests/bench in a Spring Boot program. Its arguments are
 * FOLDER PORT MODE COORDINATORS RESOURCE=AGENT=KIND://USER@HOST:PORT/DATABASE...
 *
 * <p>POST /open?workers=N opens a connection to each database for each worker.
 *
 * <p>POST /work?warmup_ms=W&amp;length_ms=L makes transfers and closes the connections. It returns
 * a line for each worker: the number of commits, their sum in MariaDB or MySQL, and the
 * microseconds of each transfer that ended within the L after the W.
 */
public final class Main {
  private Main() {}

  public static void main(String[] arguments) {
    try {
      List<Database> databases = Stream.of(arguments).skip(4).map(Database::parse).toList();
      Path folder = Path.of(arguments[0]).toAbsolutePath();
      serve(Integer.parseInt(arguments[1]),
          new Workers(start(arguments[2], folder, arguments[3], databases), databases.size() - 1));
    } catch (Throwable error) {
      error.printStackTrace();
      System.exit(1); // The threads of a transaction manager would keep the process alive.
    }
  }

  private static Bank start(String mode, Path folder, String coordinators, List<Database> all)
      throws Exception {
    List<Database> postgresql = all.subList(0, all.size() - 1);
    List<Database> last = all.subList(all.size() - 1, all.size());
    return switch (mode) {
      case "assent" -> AssentMode.oneService(coordinators, all);
      case "join-mariadb" -> AssentMode.twoServices(coordinators, postgresql, last);
      case "join-postgresql" -> AssentMode.twoServices(coordinators, last, postgresql);
      case "narayana" -> NarayanaMode.start(folder, all);
      case "atomikos" -> AtomikosMode.start(folder, all);
      case "seata" -> SeataMode.start(folder, all);
      case "xa" -> XaMode.start(folder, all);
      default -> throw new IllegalArgumentException("unknown mode: " + mode);
    };
  }

  private static void serve(int port, Workers workers) throws Exception {
    HttpServer server =
        HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), 0);
    route(server, "/open", exchange -> {
      workers.open(number(exchange, "workers"));
      return "";
    });
    route(server, "/work",
        exchange -> workers.work(number(exchange, "warmup_ms"), number(exchange, "length_ms")));
    server.start();
  }

  private interface Handler {
    String answer(HttpExchange exchange) throws Exception;
  }

  private static void route(HttpServer server, String path, Handler handler) {
    server.createContext(path, exchange -> {
      int code = 200;
      String text;
      try {
        text = handler.answer(exchange);
      } catch (Exception error) {
        code = 500;
        StringWriter trace = new StringWriter();
        error.printStackTrace(new PrintWriter(trace));
        text = trace.toString();
      }
      byte[] answer = text.getBytes(UTF_8);
      exchange.sendResponseHeaders(code, answer.length == 0 ? -1 : answer.length);
      exchange.getResponseBody().write(answer);
      exchange.close();
    });
  }

  /** The value of a parameter in the request's query. */
  private static int number(HttpExchange exchange, String name) {
    for (String parameter : exchange.getRequestURI().getQuery().split("&")) {
      if (parameter.startsWith(name + "=")) {
        return Integer.parseInt(parameter.substring(name.length() + 1));
      }
    }
    throw new IllegalArgumentException("the request lacks " + name);
  }
}

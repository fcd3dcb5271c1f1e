package transfer;

import java.util.Map;
import java.util.Scanner;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.jdbc.core.JdbcTemplate;

/** Runs a transfer for each input line "AMOUNT ENDING", and prints "ok" or its exception. */
@SpringBootApplication
public class Application {
  public static void main(String[] arguments) {
    try (var context = SpringApplication.run(Application.class, arguments)) {
      Map<String, Runnable> endings = Map.of(
          "return", () -> {},
          "flush-and-throw", () -> {
            context.getBean(Accounts.class).flush();
            throw new IllegalStateException("the transfer was cancelled");
          },
          "delete-account", () ->
              context.getBean(JdbcTemplate.class).update("DELETE FROM accounts WHERE id = 1"));
      for (Scanner input = new Scanner(System.in); input.hasNext();) {
        try {
          context.getBean(Teller.class).transfer(input.nextLong(), endings.get(input.next()));
          System.out.println("ok");
        } catch (RuntimeException e) {
          System.err.println(e);
          System.out.println(e.getClass().getSimpleName());
        }
      }
    }
  }
}

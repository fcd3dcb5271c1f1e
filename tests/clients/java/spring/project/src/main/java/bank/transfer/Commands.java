package bank.transfer;

import bank.beans.Application;
import bank.beans.AssentBeans;
import bank.beans.Work;
import java.util.Scanner;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.web.client.HttpStatusCodeException;

/**
 * Runs the commands on standard input. It answers each with "ok", "refused" for an HTTP error, or
 * the class of its exception.
 *
 * <pre>
 * direct ID ACCOUNT AMOUNT
 * service ID ACCOUNT AMOUNT return|throw|fail|fail-and-catch
 * halt AFTER_PREPARE|BEFORE_COMMIT SKIPPED
 * </pre>
 */
public final class Commands {
  private static final long UNKNOWN_ACCOUNT = -1;

  private final Transfers transfers;
  private final CreditService credits;
  private final Breakpoint breakpoint;

  Commands(Transfers transfers, CreditService credits, Breakpoint breakpoint) {
    this.transfers = transfers;
    this.credits = credits;
    this.breakpoint = breakpoint;
  }

  /** Returns at the end of the input. */
  public static void main(String[] arguments) {
    try (AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext(
        Application.class, AssentBeans.class, Breakpoint.class, CreditService.class, Teller.class,
        Commands.class)) {
      Commands commands = context.getBean(Commands.class);
      Scanner input = new Scanner(System.in);
      while (input.hasNextLine()) {
        try {
          commands.run(input.nextLine().split(" "));
          System.out.println("ok");
        } catch (HttpStatusCodeException e) {
          System.out.println("refused");
        } catch (Exception e) {
          System.err.println(e);
          System.out.println(e.getClass().getSimpleName());
        }
      }
    }
  }

  private void run(String[] words) throws Exception {
    if (words[0].equals("halt")) {
      breakpoint.set(Breakpoint.Place.valueOf(words[1]), Integer.parseInt(words[2]));
      return;
    }
    String id = words[1];
    long account = Long.parseLong(words[2]);
    long amount = Long.parseLong(words[3]);
    if (words[0].equals("direct")) {
      transfers.directly(id, account, amount);
    } else {
      transfers.throughService(id, account, amount, ending(words[4], id));
    }
  }

  /** To fail, a transfer makes a second call, which the service refuses. */
  private Work ending(String name, String id) {
    switch (name) {
      case "return":
        return () -> {};
      case "throw":
        return () -> {
          throw new IllegalStateException("the transfer was cancelled");
        };
      case "fail":
        return () -> credits.credit(id, UNKNOWN_ACCOUNT, 1);
      case "fail-and-catch":
        return () -> {
          try {
            credits.credit(id, UNKNOWN_ACCOUNT, 1);
          } catch (HttpStatusCodeException e) {
            System.err.println("ignored: " + e);
          }
        };
      default:
        throw new IllegalArgumentException("unknown ending: " + name);
    }
  }
}

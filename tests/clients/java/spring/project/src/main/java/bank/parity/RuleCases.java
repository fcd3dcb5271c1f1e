package bank.parity;

import bank.beans.Boundary;
import bank.beans.Propagations;
import bank.beans.Work;
import bank.transcript.Case;
import bank.transcript.Cases;
import bank.transcript.Transcript;
import java.io.FileNotFoundException;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.TimeoutException;

/** Every rollback rule with every kind of exception, alone and inside a transaction. */
class RuleCases implements Cases {
  private static final List<Class<? extends Throwable>> EXCEPTIONS = List.of(
      IOException.class, FileNotFoundException.class, TimeoutException.class,
      IllegalArgumentException.class, NumberFormatException.class, IllegalStateException.class,
      LinkageError.class);

  private final Map<String, Boundary> rules;
  private final Propagations methods;

  RuleCases(Propagations methods, Attributes spring, JtaAnnotations jta) {
    this.rules = new TreeMap<>(Map.of(
        "default", methods::required,
        "rollbackFor", spring::rollbackFor,
        "noRollbackFor", spring::noRollbackFor,
        "rollbackForClassName", spring::rollbackForClassName,
        "noRollbackForClassName", spring::noRollbackForClassName,
        "specificCommit", spring::specificCommit,
        "specificRollback", spring::specificRollback,
        "jtaDefault", jta::required,
        "jtaRollbackOn", jta::rollbackOn,
        "jtaDontRollbackOn", jta::dontRollbackOn));
    this.methods = methods;
  }

  @Override
  public void addTo(Transcript transcript) {
    rules.forEach((rule, method) -> {
      for (Class<? extends Throwable> exception : EXCEPTIONS) {
        String name = "rule " + rule + " " + exception.getSimpleName();
        transcript.add(name, c -> method.call(writeAndThrow(c, exception)));
        transcript.add(name + " caught", c -> methods.required(() -> {
          c.write("before");
          c.catching(() -> method.call(writeAndThrow(c, exception)));
        }));
      }
    });
  }

  private static Work writeAndThrow(Case c, Class<? extends Throwable> type) {
    return () -> {
      c.write("inner");
      Throwable thrown = type.getConstructor().newInstance();
      if (thrown instanceof Error) {
        throw (Error) thrown;
      }
      throw (Exception) thrown;
    };
  }
}

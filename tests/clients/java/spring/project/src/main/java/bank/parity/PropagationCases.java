package bank.parity;

import bank.beans.Boundary;
import bank.beans.Propagations;
import bank.beans.Work;
import bank.transcript.Case;
import bank.transcript.Cases;
import bank.transcript.Transcript;
import java.util.Map;
import java.util.TreeMap;
import javax.transaction.SystemException;
import javax.transaction.TransactionManager;

/**
 * An outer method writes, calls an inner method that writes, and writes again: every pair of
 * propagation modes, with every ending of both methods.
 */
class PropagationCases implements Cases {
  private final Map<String, Boundary> modes;
  private final TransactionManager jta;

  PropagationCases(Propagations methods, TransactionManager jta) {
    this.modes = new TreeMap<>(Map.of(
        "REQUIRED", methods::required,
        "REQUIRES_NEW", methods::requiresNew,
        "NESTED", methods::nested,
        "SUPPORTS", methods::supports,
        "NOT_SUPPORTED", methods::notSupported,
        "MANDATORY", methods::mandatory,
        "NEVER", methods::never));
    this.jta = jta;
  }

  @Override
  public void addTo(Transcript transcript) {
    for (String inner : modes.keySet()) {
      for (Ending ending : Ending.values()) {
        transcript.add("propagation " + inner + ":" + ending, c -> callInner(c, inner, ending));
        modes.keySet().forEach(outer -> addPair(transcript, outer, inner, ending));
      }
    }
  }

  private void addPair(Transcript transcript, String outer, String inner, Ending innerEnding) {
    String name = "propagation " + inner + ":" + innerEnding + " in " + outer + ":";
    for (Ending ending : Ending.values()) {
      transcript.add(name + ending,
          c -> callOuter(c, outer, () -> c.catching(() -> callInner(c, inner, innerEnding)),
              ending));
    }
    transcript.add(name + "UNCAUGHT",
        c -> callOuter(c, outer, () -> callInner(c, inner, innerEnding), Ending.RETURN));
  }

  private void callOuter(Case c, String mode, Work inner, Ending ending) throws Exception {
    modes.get(mode).call(() -> {
      enter(c, "outer");
      c.write("before");
      inner.run();
      c.note("status " + jta.getStatus());
      c.write("after");
      ending.run();
    });
  }

  private void callInner(Case c, String mode, Ending ending) throws Exception {
    modes.get(mode).call(() -> {
      enter(c, "inner");
      c.write("inner");
      ending.run();
    });
  }

  private void enter(Case c, String label) throws SystemException {
    c.note(label + (jta.getTransaction() == null ? " without transaction" : " in transaction"));
    new Callbacks(c, label).register();
  }
}

package bank.parity;

import bank.beans.Boundary;
import bank.beans.Work;
import bank.transcript.Case;
import bank.transcript.Cases;
import bank.transcript.Transcript;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** The six transaction types of JTA's annotation, alone and in a transaction that rolls back. */
class JtaAnnotationCases implements Cases {
  private final Map<String, Boundary> types;
  private final JtaAnnotations methods;

  JtaAnnotationCases(JtaAnnotations methods) {
    this.types = new TreeMap<>(Map.of(
        "REQUIRED", methods::required,
        "REQUIRES_NEW", methods::requiresNew,
        "SUPPORTS", methods::supports,
        "NOT_SUPPORTED", methods::notSupported,
        "MANDATORY", methods::mandatory,
        "NEVER", methods::never));
    this.methods = methods;
  }

  @Override
  public void addTo(Transcript transcript) {
    types.forEach((type, method) -> {
      for (Ending ending : List.of(Ending.RETURN, Ending.RUNTIME)) {
        String name = "annotation " + type + ":" + ending;
        transcript.add(name, c -> method.call(inner(c, ending)));
        transcript.add(name + " in REQUIRED:RUNTIME", c -> methods.required(() -> {
          c.write("before");
          c.catching(() -> method.call(inner(c, ending)));
          Ending.RUNTIME.run();
        }));
      }
    });
  }

  private static Work inner(Case c, Ending ending) {
    return () -> {
      c.write("inner");
      ending.run();
    };
  }
}

package assent.spring;

/** The application does not start, because it could lose work or keep it outside a transaction. */
public final class UnsafeSetupException extends IllegalStateException {
  private static final long serialVersionUID = 1;

  UnsafeSetupException(String problem, String remedy) {
    super(problem + " " + remedy);
  }
}

package bank.transcript;

/** A bean that contributes cases to the transcript. */
public interface Cases {
  void addTo(Transcript transcript);
}

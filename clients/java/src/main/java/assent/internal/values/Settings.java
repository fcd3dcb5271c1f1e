package assent.internal.values;

import assent.CommitProtocol;
import assent.v1.TransactionServiceOuterClass.Protocol;
import java.time.Duration;
import java.util.List;

/** TransactionOptions without its data sources, which belong to a higher layer. */
public record Settings(String label, String key, Duration timeout, Duration retryFor,
    CommitProtocol protocol, boolean serializable, boolean onePhase, boolean waitApplied,
    List<String> resources, String traceparent) {
  public Protocol wireProtocol() {
    return switch (protocol) {
      case TWO_PHASE, PARALLEL -> Protocol.PROTOCOL_UNSPECIFIED;
      case THREE_PHASE -> Protocol.PROTOCOL_THREE_PHASE;
    };
  }
}

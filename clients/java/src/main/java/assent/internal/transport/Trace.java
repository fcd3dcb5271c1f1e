package assent.internal.transport;

import com.google.protobuf.Message;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Pattern;

/** Sends a W3C traceparent with a call, and keeps that of the reply. */
public final class Trace {
  private static final Metadata.Key<String> KEY =
      Metadata.Key.of("traceparent", Metadata.ASCII_STRING_MARSHALLER);
  /** The server ignores other malformed values, but these would fail the call. */
  private static final Pattern SENDABLE = Pattern.compile("[!-~]{1,512}");

  private final String parent;
  private final AtomicReference<Metadata> received = new AtomicReference<>();

  public Trace(String parent) {
    this.parent = parent.strip();
  }

  /** Only gRPC carries metadata, so a traced call has no direct form. */
  public <Q extends Message, R extends Message> Verb<Q, R> on(Verb<Q, R> verb) {
    if (!SENDABLE.matcher(parent).matches()) {
      return verb;
    }
    Metadata sent = new Metadata();
    sent.put(KEY, parent);
    return new Verb<>(verb.method(), verb.interruptible(), null,
        List.of(MetadataUtils.newAttachHeadersInterceptor(sent),
            MetadataUtils.newCaptureMetadataInterceptor(received, new AtomicReference<>())));
  }

  /** Empty if the reply had none. */
  public String child() {
    Metadata headers = received.get();
    return headers == null ? "" : Objects.toString(headers.get(KEY), "");
  }
}

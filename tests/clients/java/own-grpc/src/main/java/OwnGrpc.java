import assent.AssentClient;
import assent.ClientOptions;
import assent.Tls;
import assent.v1.TransactionServiceOuterClass.GetReply;
import assent.v1.TransactionServiceOuterClass.GetRequest;
import io.grpc.CallOptions;
import io.grpc.ChannelCredentials;
import io.grpc.Context;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.TlsChannelCredentials;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.stub.ClientCalls;
import java.io.IOException;
import java.nio.file.Path;

/**
 * OwnGrpc ENTRY [CA CERT KEY] commits a row to both databases with the library. It then reads the
 * transaction's outcome with the application's own gRPC, and prints it.
 */
public final class OwnGrpc {
  private static final MethodDescriptor<GetRequest, GetReply> GET = MethodDescriptor.newBuilder(
          ProtoUtils.marshaller(GetRequest.getDefaultInstance()),
          ProtoUtils.marshaller(GetReply.getDefaultInstance()))
      .setType(MethodDescriptor.MethodType.UNARY)
      .setFullMethodName("assent.v1.TransactionService/Get").build();

  public static void main(String[] arguments) throws Exception {
    Tls tls = arguments.length == 1 ? null
        : new Tls(Path.of(arguments[1]), Path.of(arguments[2]), Path.of(arguments[3]));
    ManagedChannel channel =
        Grpc.newChannelBuilder(System.getenv("ASSENT_COORDINATORS"), credentials(tls)).build();
    // The cancellation of a request that the application is serving must not affect the library.
    Context.CancellableContext request = Context.current().withCancellation();
    request.cancel(null);
    String gtrid = request.call(() -> commit(tls, arguments[0]));
    System.out.println(ClientCalls.blockingUnaryCall(channel, GET, CallOptions.DEFAULT,
        GetRequest.newBuilder().setGtrid(gtrid).build()).getTransaction().getOutcome());
    channel.shutdownNow();
  }

  private static String commit(Tls tls, String entry) {
    try (AssentClient client = new AssentClient(new ClientOptions().tls(tls).agentTls(tls))) {
      return client.call(tx -> {
        tx.execute("bank_pg", "INSERT INTO entries VALUES (?)", entry);
        tx.execute("bank_my", "INSERT INTO entries VALUES (?)", entry);
        return tx.gtrid();
      });
    }
  }

  private static ChannelCredentials credentials(Tls tls) throws IOException {
    return tls == null ? InsecureChannelCredentials.create()
        : TlsChannelCredentials.newBuilder().trustManager(tls.caFile().toFile())
            .keyManager(tls.certFile().toFile(), tls.keyFile().toFile()).build();
  }
}

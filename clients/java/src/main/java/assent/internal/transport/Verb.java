package assent.internal.transport;

import assent.v1.AdminServiceOuterClass.AskReply;
import assent.v1.AdminServiceOuterClass.AskRequest;
import assent.v1.AdminServiceOuterClass.GetStatusReply;
import assent.v1.AdminServiceOuterClass.GetStatusRequest;
import assent.v1.BatchServiceOuterClass.BatchReply;
import assent.v1.BatchServiceOuterClass.BatchRequest;
import assent.v1.BranchServiceOuterClass.EnlistReply;
import assent.v1.BranchServiceOuterClass.EnlistRequest;
import assent.v1.BranchServiceOuterClass.ExecutePart;
import assent.v1.BranchServiceOuterClass.ExecuteReply;
import assent.v1.BranchServiceOuterClass.ExecuteRequest;
import assent.v1.BranchServiceOuterClass.OpenReply;
import assent.v1.BranchServiceOuterClass.OpenRequest;
import assent.v1.Common.AcquireLockReply;
import assent.v1.Common.AcquireLockRequest;
import assent.v1.Common.ReleaseLockReply;
import assent.v1.Common.ReleaseLockRequest;
import assent.v1.Common.RenewLeaseReply;
import assent.v1.Common.RenewLeaseRequest;
import assent.v1.Direct.DirectOffer;
import assent.v1.Direct.DirectRequest;
import assent.v1.TransactionServiceOuterClass.AddBranchReply;
import assent.v1.TransactionServiceOuterClass.AddBranchRequest;
import assent.v1.TransactionServiceOuterClass.AttendReply;
import assent.v1.TransactionServiceOuterClass.AttendRequest;
import assent.v1.TransactionServiceOuterClass.AwaitJoinReply;
import assent.v1.TransactionServiceOuterClass.AwaitJoinRequest;
import assent.v1.TransactionServiceOuterClass.BeginReply;
import assent.v1.TransactionServiceOuterClass.BeginRequest;
import assent.v1.TransactionServiceOuterClass.ClientAnswer;
import assent.v1.TransactionServiceOuterClass.ClientCall;
import assent.v1.TransactionServiceOuterClass.CommitReply;
import assent.v1.TransactionServiceOuterClass.CommitRequest;
import assent.v1.TransactionServiceOuterClass.FinishJoinReply;
import assent.v1.TransactionServiceOuterClass.FinishJoinRequest;
import assent.v1.TransactionServiceOuterClass.GetReply;
import assent.v1.TransactionServiceOuterClass.GetRequest;
import assent.v1.TransactionServiceOuterClass.ReportFinishedReply;
import assent.v1.TransactionServiceOuterClass.ReportFinishedRequest;
import assent.v1.TransactionServiceOuterClass.RollbackReply;
import assent.v1.TransactionServiceOuterClass.RollbackRequest;
import assent.v1.TransactionServiceOuterClass.StartJoinReply;
import assent.v1.TransactionServiceOuterClass.StartJoinRequest;
import com.google.protobuf.Empty;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import io.grpc.ClientInterceptor;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.io.ByteArrayInputStream;
import java.io.InputStream;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.Function;

/**
 * A method of the servers' API.
 *
 * @param interruptible false for calls that end something: their result must not be lost
 * @param direct its form on a direct connection, or null
 */
public record Verb<Q extends Message, R extends Message>(
    MethodDescriptor<Q, R> method, boolean interruptible, DirectForm<Q, R> direct,
    List<ClientInterceptor> interceptors) {

  record DirectForm<Q, R>(BiConsumer<ClientCall.Builder, Q> wrap, ClientAnswer.AnswerCase answer,
      Function<ClientAnswer, R> unwrap) {
    ClientCall callOf(Q request) {
      ClientCall.Builder call = ClientCall.newBuilder();
      wrap.accept(call, request);
      return call.build();
    }
  }

  public static final Verb<BeginRequest, BeginReply> BEGIN =
      of("TransactionService/Begin", BeginRequest.parser(), BeginReply.parser())
          .direct(ClientCall.Builder::setBegin, "BEGIN", ClientAnswer::getBegin);
  public static final Verb<CommitRequest, CommitReply> COMMIT =
      of("TransactionService/Commit", CommitRequest.parser(), CommitReply.parser()).ending()
          .direct(ClientCall.Builder::setCommit, "COMMIT", ClientAnswer::getCommit);
  public static final Verb<RollbackRequest, RollbackReply> ROLLBACK =
      of("TransactionService/Rollback", RollbackRequest.parser(), RollbackReply.parser()).ending()
          .direct(ClientCall.Builder::setRollback, "ROLLBACK", ClientAnswer::getRollback);
  public static final Verb<ReportFinishedRequest, ReportFinishedReply> REPORT_FINISHED =
      of("TransactionService/ReportFinished", ReportFinishedRequest.parser(),
          ReportFinishedReply.parser()).ending().direct(ClientCall.Builder::setReportFinished,
          "REPORT_FINISHED", ClientAnswer::getReportFinished);
  public static final Verb<StartJoinRequest, StartJoinReply> START_JOIN =
      of("TransactionService/StartJoin", StartJoinRequest.parser(), StartJoinReply.parser())
          .direct(ClientCall.Builder::setStartJoin, "START_JOIN", ClientAnswer::getStartJoin);
  public static final Verb<FinishJoinRequest, FinishJoinReply> FINISH_JOIN =
      of("TransactionService/FinishJoin", FinishJoinRequest.parser(), FinishJoinReply.parser())
          .ending()
          .direct(ClientCall.Builder::setFinishJoin, "FINISH_JOIN", ClientAnswer::getFinishJoin);
  public static final Verb<AwaitJoinRequest, AwaitJoinReply> AWAIT_JOIN =
      of("TransactionService/AwaitJoin", AwaitJoinRequest.parser(), AwaitJoinReply.parser())
          .ending()
          .direct(ClientCall.Builder::setAwaitJoin, "AWAIT_JOIN", ClientAnswer::getAwaitJoin);
  public static final Verb<AddBranchRequest, AddBranchReply> ADD_BRANCH =
      of("TransactionService/AddBranch", AddBranchRequest.parser(), AddBranchReply.parser())
          .direct(ClientCall.Builder::setAddBranch, "ADD_BRANCH", ClientAnswer::getAddBranch);
  public static final Verb<GetRequest, GetReply> GET =
      of("TransactionService/Get", GetRequest.parser(), GetReply.parser());
  public static final Verb<AttendRequest, AttendReply> ATTEND =
      of("TransactionService/Attend", AttendRequest.parser(), AttendReply.parser()).streaming();
  public static final Verb<AcquireLockRequest, AcquireLockReply> ACQUIRE_LOCK =
      of("LockService/AcquireLock", AcquireLockRequest.parser(), AcquireLockReply.parser());
  public static final Verb<ReleaseLockRequest, ReleaseLockReply> RELEASE_LOCK =
      of("LockService/ReleaseLock", ReleaseLockRequest.parser(), ReleaseLockReply.parser())
          .ending();
  public static final Verb<RenewLeaseRequest, RenewLeaseReply> RENEW_LEASE =
      of("LockService/RenewLease", RenewLeaseRequest.parser(), RenewLeaseReply.parser());
  public static final Verb<AskRequest, AskReply> ASK =
      of("AdminService/Ask", AskRequest.parser(), AskReply.parser());
  public static final Verb<BatchRequest, BatchReply> BATCH =
      of("BatchService/Batch", BatchRequest.parser(), BatchReply.parser()).ending();
  public static final Verb<GetStatusRequest, GetStatusReply> GET_STATUS =
      of("AdminService/GetStatus", GetStatusRequest.parser(), GetStatusReply.parser());
  public static final Verb<DirectRequest, DirectOffer> OFFER =
      of("DirectService/Offer", DirectRequest.parser(), DirectOffer.parser());
  public static final Verb<OpenRequest, OpenReply> OPEN =
      of("BranchService/Open", OpenRequest.parser(), OpenReply.parser());
  public static final Verb<ExecuteRequest, ExecuteReply> EXECUTE =
      of("BranchService/Execute", ExecuteRequest.parser(), ExecuteReply.parser());
  public static final Verb<ExecuteRequest, ExecutePart> EXECUTE_STREAM =
      of("BranchService/ExecuteStream", ExecuteRequest.parser(), ExecutePart.parser()).streaming();
  public static final Verb<EnlistRequest, EnlistReply> ENLIST =
      of("BranchService/Enlist", EnlistRequest.parser(), EnlistReply.parser());
  /** Any answer shows that the server is alive, so its content is ignored. */
  static final Verb<Empty, Empty> PING =
      named("grpc.health.v1.Health/Check", Empty.parser(), Empty.parser());

  private static <Q extends Message, R extends Message> Verb<Q, R> of(
      String name, Parser<Q> request, Parser<R> reply) {
    // Shading would rewrite a constant that starts with the name of the relocated package.
    return named(String.join(".", "assent", "v1", name), request, reply);
  }

  private static <Q extends Message, R extends Message> Verb<Q, R> named(
      String name, Parser<Q> request, Parser<R> reply) {
    return new Verb<>(MethodDescriptor.newBuilder(new Codec<>(request), new Codec<>(reply))
        .setType(MethodDescriptor.MethodType.UNARY).setFullMethodName(name).build(), true, null,
        List.of());
  }

  private Verb<Q, R> streaming() {
    return new Verb<>(method.toBuilder().setType(MethodDescriptor.MethodType.SERVER_STREAMING)
        .build(), interruptible, direct, interceptors);
  }

  /** The same call, which an interrupt does not cancel. */
  public Verb<Q, R> ending() {
    return new Verb<>(method, false, direct, interceptors);
  }

  private Verb<Q, R> direct(BiConsumer<ClientCall.Builder, Q> wrap, String answer,
      Function<ClientAnswer, R> unwrap) {
    return new Verb<>(method, interruptible,
        new DirectForm<>(wrap, ClientAnswer.AnswerCase.valueOf(answer), unwrap), interceptors);
  }

  @Override
  public String toString() {
    return method.getBareMethodName();
  }

  private record Codec<T extends Message>(Parser<T> parser)
      implements MethodDescriptor.Marshaller<T> {
    @Override
    public InputStream stream(T message) {
      return new ByteArrayInputStream(message.toByteArray());
    }

    @Override
    public T parse(InputStream bytes) {
      try {
        return parser.parseFrom(bytes);
      } catch (InvalidProtocolBufferException e) {
        throw Status.INTERNAL.withDescription("invalid reply").withCause(e).asRuntimeException();
      }
    }
  }
}

package assent.internal.transport;

import static org.junit.jupiter.api.Assertions.assertEquals;

import assent.internal.transport.AgentChoice.Refusal;
import assent.v1.BranchServiceOuterClass.OpenRequest;
import assent.v1.Common.ErrorDetail;
import assent.v1.Common.Reason;
import io.grpc.Status;
import org.junit.jupiter.api.Test;

/** The conformance suite has the other rules. */
final class AgentChoiceTest {
  @Test
  void notActiveIsARefusalOnlyOfARegisteredBranchThatCannotHaveBeenOpened() {
    CallFailure failure = new CallFailure("", Status.Code.FAILED_PRECONDITION,
        ErrorDetail.newBuilder().setReason(Reason.REASON_NOT_ACTIVE).build(), false);
    OpenRequest registered = OpenRequest.newBuilder().setGid("g").build();
    assertEquals(Refusal.NONE, Refusal.of(failure, OpenRequest.getDefaultInstance()));
    assertEquals(Refusal.NOT_HOLDER, Refusal.of(failure, registered));
    failure.markAmbiguous();
    assertEquals(Refusal.NONE, Refusal.of(failure, registered));
  }
}

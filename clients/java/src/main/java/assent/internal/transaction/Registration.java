package assent.internal.transaction;

import assent.internal.branch.OwnBranch;
import assent.internal.transport.CallFailure;
import assent.internal.transport.Deadlines;
import assent.internal.transport.Routes;
import assent.internal.transport.Verb;
import assent.v1.BranchServiceOuterClass.EnlistReply;
import assent.v1.BranchServiceOuterClass.EnlistRequest;
import assent.v1.Common.Finisher;
import assent.v1.Common.Reason;
import assent.v1.TransactionServiceOuterClass.AddBranchRequest;
import assent.v1.TransactionServiceOuterClass.BranchRequest;
import assent.v1.TransactionServiceOuterClass.RegisteredBranch;
import io.grpc.Deadline;
import io.grpc.Status;
import java.util.UUID;

/** Registers an app-held branch that Begin has not registered. */
final class Registration {
  private Registration() {}

  /** Returns the branch's finisher. */
  static Finisher register(Unit unit, OwnBranch branch) {
    Finisher finisher = unit.finisherOf(branch);
    RegisteredBranch registered = atLeader(unit, branch, finisher);
    if (registered == null) { // Such a leader can't leave a branch to a called service.
      finisher = unit.joinId().isEmpty() ? finisher : Finisher.FINISHER_AGENT;
      registered = atAgent(unit, branch, finisher);
    }
    unit.shared.kinds.put(branch.resource(), registered.getKind());
    branch.register(registered.getGid(), registered.getKind(), registered.getStatements());
    return finisher;
  }

  /** Null if the leader lacks AddBranch or the resource. The agents explain an unknown name. */
  private static RegisteredBranch atLeader(Unit unit, OwnBranch branch, Finisher finisher) {
    AddBranchRequest request = AddBranchRequest.newBuilder().setGtrid(unit.gtrid)
        .setToken(unit.token).setJoinId(unit.joinId()).setOpenId(UUID.randomUUID().toString())
        .setBranch(BranchRequest.newBuilder().setResource(branch.resource())
            .setAppHeld(branch.describe(finisher, finisher == Finisher.FINISHER_APP))).build();
    Deadline giveUp = unit.deadline.minimum(Deadlines.after(unit.shared.timeouts.work()));
    try {
      return unit.shared.coordinators.call(Verb.ADD_BRANCH, Routes.groupOf(unit.gtrid))
          .answeredBy(unit.deadline).send(request, Deadlines.left(giveUp)).getBranch();
    } catch (CallFailure failure) {
      if (failure.code() == Status.Code.UNIMPLEMENTED
          || failure.detail().getReason() == Reason.REASON_UNKNOWN_RESOURCE) {
        return null;
      }
      throw Failures.notAdded(failure, unit.gtrid, branch.resource());
    }
  }

  private static RegisteredBranch atAgent(Unit unit, OwnBranch branch, Finisher finisher) {
    try {
      EnlistReply reply = unit.shared.agents.first(unit.gtrid, branch.resource(), Verb.ENLIST,
          EnlistRequest.newBuilder().setGtrid(unit.gtrid).setToken(unit.token)
              .setResource(branch.resource()).setOpenId(UUID.randomUUID().toString())
              .setAppHeld(branch.describe(finisher, false)).build(), unit.deadline).reply();
      return RegisteredBranch.newBuilder().setGid(reply.getGid()).setKind(reply.getKind())
          .setStatements(reply.getStatements()).build();
    } catch (CallFailure failure) {
      throw Failures.atAgent(failure, unit.gtrid, branch.resource());
    }
  }
}

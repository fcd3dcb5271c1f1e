// Runs Batch calls: acts as the client of an ordinary transaction, and reaches the agents over
// their links. The parts run one after another, so that batches that lock rows in the same order
// can't deadlock.
#pragma once

#include "coordinator/server/batches/messages.h"
#include "coordinator/server/transactions/recorded_transactions.h"

namespace assent::coordinator {

// Not thread-safe: the driver thread only.
class Batches {
 public:
  // The statements and results of all running batches. A link that queues twice as much is closed.
  static constexpr size_t kRunningBytesMax = 32 << 20;

  struct Calls {
    std::function<void(BeginCall&)> begin;  // Answers before it returns.
    std::function<void(CommitCall&)> commit;
  };

  Batches(Node& node, LiveTransactions& live, RecordedTransactions& recorded, Calls calls)
      : node_(node), live_(live), recorded_(recorded), calls_(std::move(calls)) {}

  void Run(BatchCall& call);
  void Take(LinkId from, link::BatchPartDone& done);
  // Whether its statements are still running. No other caller may commit it then.
  bool Runs(const Gtrid& gtrid) const { return running_.contains(gtrid); }
  void LinkClosed(LinkId link);
  void OnLeadershipLost(const Refusal& why);

 private:
  // A batch for which Commit has not been called.
  struct Running {
    BatchCall call;
    std::vector<BegunBranch> branches;
    size_t bytes = 0;
    size_t result_bytes_left = 0;
    TimerQueue::Id deadline{};
    size_t part = 0;  // The one that runs, at the agent of `link`.
    LinkId link = 0;
    std::vector<Ticket> tickets{};
  };

  void Start(BatchCall& call, BeginAnswer begun, size_t bytes);
  Answer<AgentRegistry::Link*> ChooseAgent(const std::string& resource, uint64_t spread);
  void SendPart(const Gtrid& gtrid);
  Running Remove(const Gtrid& gtrid);
  void Commit(const Gtrid& gtrid);
  // Both abort the transaction. The first answers with its outcome, the second with the error.
  void Abort(const Gtrid& gtrid, AbortReason why, std::optional<uint32_t> failed_statement = {});
  void Refuse(const Gtrid& gtrid, const Refusal& why);

  Node& node_;
  LiveTransactions& live_;
  RecordedTransactions& recorded_;
  const Calls calls_;
  std::map<Gtrid, Running> running_;
  size_t bytes_ = 0;
};

}  // namespace assent::coordinator

// Begins snapshots: transactions whose read-only branches are all opened under one commit barrier.
// Every agent of a resource opens one, because the client may turn to any of them.
#pragma once

#include <functional>
#include <map>
#include <vector>

#include "coordinator/server/transactions/read_barriers.h"

namespace assent::coordinator {

// Not thread-safe: the driver thread only.
class Snapshots {
 public:
  Snapshots(Node& node, LiveTransactions& live, ReadBarriers& barriers)
      : node_(node), live_(live), barriers_(barriers) {}

  void Begin(BeginCall& call);
  void Take(LinkId from, const link::BatchPartDone& done);

 private:
  struct Opening {
    BeginCall call;
    BeginAnswer answer{};
    std::multimap<LinkId, std::string> awaited{};  // Resources, by agent.
    std::function<void()> opened{};
    std::optional<Refusal> failure{};
  };

  std::optional<Refusal> Plan(const std::string& resource, Opening* opening);
  void Open(const Gtrid& gtrid, std::function<void()> opened);
  void Finish(const Gtrid& gtrid, const CommitBarrier::Over& over);

  Node& node_;
  LiveTransactions& live_;
  ReadBarriers& barriers_;
  std::map<Gtrid, Opening> openings_;
};

}  // namespace assent::coordinator

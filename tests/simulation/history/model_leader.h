// The real HistoryWatch and DecisionTable of one resource, with a delaying log and network, and
// applications that finish their own branches.
#pragma once

#include <array>
#include <memory>
#include <set>

#include "coordinator/core/history/history_watch.h"
#include "tests/simulation/history/model_server.h"
#include "tests/simulation/system/timeline.h"

namespace assent::simulation {

class ModelLeader {
 public:
  static constexpr char kResource[] = "bank";
  // The server that each agent reaches.
  using Agents = std::array<std::shared_ptr<ModelServer>, 2>;

  ModelLeader(Timeline& timeline, const Agents& agents);

  // The other branches of the transaction take `delay` to vote.
  void Transact(const std::shared_ptr<ModelServer>& server, Micros delay);
  // Loses the leader's memory, and the records in flight.
  void Fail();
  void Accept(size_t agent);
  void Clear();

  coordinator::Standing StandingOf(size_t agent) const;
  const coordinator::DecisionTable& table() const { return table_; }
  std::set<Gid>& committed() { return committed_; }

 private:
  // Unless the leader fails first.
  void After(Micros delay, std::function<void()> what);
  void Propose(coordinator::Record record, std::function<void()> applied);
  void Advance();

  Timeline& timeline_;
  const Agents& agents_;
  SimClock clock_{timeline_};
  coordinator::DecisionTable table_{{}};
  std::optional<coordinator::HistoryWatch> watch_;
  Gtrid next_{.cluster = "sim", .incarnation = 1};
  std::set<Gtrid> live_;
  std::set<Gid> committed_;
  Micros log_free_at_ = 0;
  MonotonicTime wakes_at_{};
};

}  // namespace assent::simulation

// Checks the database server of each agent of one resource. On the leader, it also writes marks and
// starts generations (docs/internals/history.md). Pure.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "coordinator/core/history/standing.h"
#include "coordinator/core/history/succession.h"

namespace assent::coordinator {

class HistoryWatch {
 public:
  static constexpr std::chrono::seconds kCheckInterval{2};
  static constexpr std::chrono::seconds kAnswerTimeout{5};
  // The minimum time between marks, unless a mark is urgent (see Marker), for example because
  // kMarkBranches committed branches are not covered by one.
  static constexpr std::chrono::seconds kMarkInterval{1};
  static constexpr uint64_t kMarkBranches = 512;

  // The state of the database server that one agent's link reaches.
  struct Observer {
    Standing standing = Standing::kUnchecked;
    std::string why{};  // The reason for `standing`. Empty while the server is serving.
    history::Report report{};
    ServerCheck check{};  // The last check sent. `report` is its answer unless `waiting`.
    bool waiting = false;
    bool unread = false;
    bool fenced = false;
    std::optional<MonotonicTime> write_failed{};
    // The number of the first request sent after this server was found not to be the generation's
    // server. 0: the server is not a candidate for a new generation.
    uint64_t candidate_since = 0;
    MonotonicTime asked_at{};
    MonotonicTime due{};
  };
  struct Context {
    const DecisionTable& table;
    MonotonicTime now{};
    bool leads = false;
    Gtrid next{};  // The leader's next gtrid.
    // The oldest transaction that is undecided or has a pending branch here, or else `next`.
    std::function<Position()> oldest;
    MonotonicTime agents_expected{};  // More agents may still connect until this time.
  };
  struct Actions {
    std::vector<std::pair<uint64_t, history::Query>> queries;  // By link.
    std::optional<HistoryChange> change;                       // Applied or Refused must follow.
    MonotonicTime wake = MonotonicTime::max();
  };

  // Requests are numbered from `first_request`, which is positive.
  HistoryWatch(std::string resource, uint64_t first_request)
      : resource_(std::move(resource)), next_request_(first_request) {}

  // ---- Events. Call Advance after any number of them, and after each decision ----
  void Add(uint64_t link) { observers_.try_emplace(link); }
  void Remove(uint64_t link) { observers_.erase(link); }
  void Recheck(uint64_t link);
  void Take(uint64_t link, history::Report report);
  // A one-phase transaction has committed.
  void NoteUnlisted() { unlisted_since_ = next_request_; }
  // An operator accepts this server. nullopt withdraws a pending acceptance.
  void Accept(std::optional<history::Report> server);
  // The result of the proposed record.
  void Applied() { proposes_at_ = {}; }
  void Refused(MonotonicTime retry_at);
  void LeadershipChanged();

  Actions Advance(const Context& context);

  const std::map<uint64_t, Observer>& observers() const { return observers_; }
  // Null if no agent is known to reach the generation's server.
  const Observer* Serving() const;

 private:
  bool IsAccepted(const history::Report& report) const {
    return accepted_ && IsSameRun(*accepted_, report);
  }
  void NoteGeneration(const ResourceHistory* history);
  void Classify(const Context& context, const ResourceHistory* history, Observer& observer);
  // Whether every other server has been checked since the candidate appeared.
  bool OthersChecked(const Observer& candidate);
  // Whether another new server is at least as eligible to start the next generation.
  bool IsContested(const ResourceHistory& history, const Observer& candidate) const;
  std::optional<HistoryChange> ChooseFirst(Observer& candidate);
  std::optional<HistoryChange> Choose(const Context& context, const ResourceHistory& history,
                                      Observer& candidate);
  std::optional<HistoryChange> NextChange(const Context& context, const ResourceHistory* history);
  // The observer that is to write the next mark, or null if none is needed or possible.
  Observer* Marker(const Context& context, const ResourceHistory& history);
  void Ask(const Context& context, const ResourceHistory* history, bool mark, Observer& observer);

  const std::string resource_;
  std::map<uint64_t, Observer> observers_;
  uint64_t next_request_;
  uint64_t generation_ = 0;
  // The first request whose mark covers the commits reported by NoteUnlisted. 0: none are pending.
  uint64_t unlisted_since_ = 0;
  std::optional<history::Report> accepted_;
  std::optional<HistoryChange> written_;  // A mark that is not proposed yet.
  MonotonicTime marks_at_{};
  MonotonicTime proposes_at_{};  // MonotonicTime::max() while a record is in flight.
};

}  // namespace assent::coordinator

// Decides which sessions of one database hold aborted work and must be ended
// (docs/internals/sessions.md). Pure.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "base/clock.h"
#include "base/ids.h"
#include "base/types/open_session.h"

namespace assent::agent {

class AbandonedSessions {
 public:
  // The time that an application has to roll back by itself.
  static constexpr std::chrono::seconds kGrace{4};
  // The interval between samples of the database.
  static constexpr std::chrono::seconds kPeriod{2};
  // A session that may hold aborted work, without proof, is reported after this idle time.
  static constexpr std::chrono::seconds kIdleMax{10};
  // MariaDB and MySQL give the age of a transaction in whole seconds.
  static constexpr std::chrono::seconds kAgeError{1};
  static constexpr size_t kBranchesMax = 100'000;

  struct Holder {
    Gid gid;
    std::string session{};  // Empty: unknown.
    MonotonicTime named{};  // The session had this id no later than this.
    bool app_held = false;
    bool promoted = false;  // Its transaction may have begun at any time before.
    std::string local_name{};
  };
  struct Verdict {
    std::vector<branch::OpenSession> end;
    std::vector<Gid> inquire;
    std::vector<branch::OpenSession> unproven;
  };

  // The branch is undecided. Call it at least once a second while that lasts.
  void Open(MonotonicTime now, const Holder& holder);
  void Aborted(MonotonicTime now, const Holder& holder);
  // A branch of Verdict::inquire is aborted.
  void Confirm(const Gid& gid);
  // Branches that began in this period may have been aborted without any of these calls.
  void Missed(MonotonicTime from, MonotonicTime now);
  // Call it after Missed if a term has ended, and with it branches that no leader has listed.
  void TermEnded() { missed_->term_ended = missed_->to; }

  // Null if the branch is not watched.
  const Holder* HolderOf(const Gid& gid) const {
    const auto found = branches_.find(gid);
    return found == branches_.end() ? nullptr : &found->second.holder;
  }

  // Starts a sample if one is due, and returns the branches to look for.
  std::optional<std::vector<Holder>> Begin(MonotonicTime now);
  // One of these two completes the sample.
  Verdict Found(MonotonicTime now, const std::vector<branch::OpenSession>& sessions);
  void Failed(MonotonicTime now) { due_ = now + kPeriod; }

 private:
  struct Watched {
    Holder holder;
    MonotonicTime first;  // When the agent would have learned of it, had it been connected.
    MonotonicTime last;   // The time of the last update about it.
    bool aborted = false;
    bool sampled = false;  // The current sample looks for it.
  };
  struct Period {
    MonotonicTime from;
    MonotonicTime to;
    std::optional<MonotonicTime> term_ended{};
  };
  class Sample;

  Watched* Watch(MonotonicTime now, const Holder& holder);

  std::map<Gid, Watched> branches_;
  std::optional<Period> missed_;
  // When each transaction of the last sample was first seen, by session, transaction and tag. A
  // local transaction gains the tag at its promotion, and the agent learns of that within kPeriod.
  std::map<std::tuple<std::string, std::string, bool>, MonotonicTime> seen_;
  MonotonicTime due_{};
  MonotonicTime sample_began_{};
};

}  // namespace assent::agent

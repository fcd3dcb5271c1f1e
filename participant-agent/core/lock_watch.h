// Decides when to sample a database's lock waits, and maps them to global transactions
// (docs/internals/protocols.md 5.2). One for each resource.
//
// No sample is taken while all work makes progress: only once a branch's work has run for a while,
// or when the coordinator needs another sample.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "base/clock.h"
#include "base/types/lock_wait.h"
#include "link/messages.h"

namespace assent::agent {

// Pure. Not thread-safe.
class LockWatch {
 public:
  // Work that takes at most this long triggers no sample.
  static constexpr std::chrono::milliseconds kPatience{200};
  // The interval between samples while a session waits.
  static constexpr std::chrono::milliseconds kAgain{150};
  // The minimum time from the end of one sample to the next, for any requester. MariaDB does not
  // refresh its data sooner.
  static constexpr std::chrono::milliseconds kRest{110};
  // The maximum pause after a sample that came too soon after another client's. The pause is
  // random, or two clients that sample at the same rate could starve each other forever.
  static constexpr std::chrono::milliseconds kRestMax{400};
  // This many premature samples in a row take about 10 s.
  static constexpr int kTooSoonMax = 40;
  // The pause is at least this multiple of a sample's duration: many waiters make samples costly.
  static constexpr int kPauseFactor = 4;
  // How long the owners of application sessions are kept. The coordinator resends them more often
  // while there are any.
  static constexpr std::chrono::seconds kApplicationsKept{1};
  // The pause after an error that only an administrator can fix.
  static constexpr std::chrono::seconds kRefused{60};
  // The maximum number of waits between transactions that one sample reports, longest first. They
  // take at most 700 kB, because a message above the coordinator's limit would close the link.
  static constexpr size_t kWaitsMax = 5'000;

  // The transaction that runs on each session, by the database's session id.
  using Owners = std::unordered_map<std::string, Gtrid>;

  // Prepared branches that have left their sessions, which a pool may have reused for other work:
  // the transaction and the session of each ("" if unknown). nullopt if they were not listed.
  using Detached = std::optional<std::multiset<std::pair<Gtrid, std::string>>>;

  // Instances that sample the same server should have different seeds.
  explicit LockWatch(uint64_t seed) : random_(seed) {}

  // The coordinator requests a new sample, and names the owners of application sessions. Each group
  // names them for its own transactions; the rounds are those of group 0.
  void Ask(MonotonicTime now, const link::LocksAsked& asked, uint32_t group = 0);
  // The leader has changed. The new one has received no waits, and has its own rounds.
  void LeaderConnected();

  // The sessions that the coordinators have named, by branch. Older coordinators name no branch.
  std::map<Gid, std::string> NamedSessions() const;

  // Whether to sample now. `long_work`: a branch's work has run for kPatience.
  bool IsDue(MonotonicTime now, bool long_work) const;
  // When IsDue may change without a further event; max() if it can't.
  MonotonicTime Next(bool long_work) const;
  // Starts a sample. `owners`: the agent's sessions that are in use.
  void Begin(MonotonicTime now, Owners owners);
  // Takes the sample's result, with the current owners. nullopt if the coordinator is up to date.
  std::optional<link::LockWaits> Found(MonotonicTime now, const std::string& resource,
                                       std::vector<branch::LockWait> waits, const Owners& owners,
                                       const Detached& detached = std::nullopt);
  enum class Failure : uint8_t {
    kTransient,
    kTooSoon,  // Too soon after another client's sample: the server's data is stale.
    kRefused,  // An administrator must act.
  };
  void Failed(MonotonicTime now, Failure failure);
  // Whether other clients sample so often that no sample has succeeded for a long time.
  bool blind() const { return too_soon_ >= kTooSoonMax; }

  // The transaction's wait on this session in the last sample, or null.
  const branch::LockWait* WaitOf(const std::string& session, const Gtrid& gtrid) const;

 private:
  struct Named {
    MonotonicTime at{};
    uint64_t round = 0;  // The latest round that had started by then.
    std::vector<link::AppSession> sessions;
  };

  void GatherApplications();
  // Whether the session certainly still works for `gtrid`. `lent`: the agent's own sessions.
  bool WorksFor(const std::string& session, const Gtrid& gtrid, const Owners& lent,
                const Detached& detached) const;
  // The session's wait for another branch of its own transaction; null if it has none.
  const branch::LockWait* SelfWait(const std::string& session, const Gtrid& gtrid,
                                   const Owners& lent, const Detached& detached) const;

  uint64_t random_;
  int too_soon_ = 0;       // Consecutive premature samples.
  MonotonicTime began_{};  // The start of the last sample.
  MonotonicTime rests_until_{};
  MonotonicTime again_{};
  bool looks_ = false;
  bool asked_ = false;               // Since the last sample began.
  uint64_t round_ = 0;               // The coordinator's latest round.
  uint64_t answering_ = 0;           // The round that the current sample answers.
  bool answers_ = false;             // The current sample was requested.
  link::LockWaits told_;             // The waits last reported to the coordinator.
  std::map<uint32_t, Named> named_;  // By group.
  Owners applications_;              // The sessions of named_, merged.
  Owners owners_;                    // At the start of the sample.
  std::unordered_map<std::string, std::vector<branch::LockWait>> waits_;  // By session.
};

}  // namespace assent::agent

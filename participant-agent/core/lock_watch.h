// When to ask a database who waits for whose locks, and what its answer says of global transactions
// (docs/internals/protocols.md 5.2). One for each resource.
//
// Nobody is asked while all work goes on: only once a branch has been at work for a while, or when
// the coordinator needs a second look.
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
  // Work that takes no longer is left alone.
  static constexpr std::chrono::milliseconds kPatience{200};
  // From one look to the next while somebody waits.
  static constexpr std::chrono::milliseconds kAgain{150};
  // From the end of one look to the next, whoever asks for it. MariaDB has no news sooner.
  static constexpr std::chrono::milliseconds kRest{110};
  // At most, from a look that came too soon after somebody else's to the next. It is drawn, or two
  // that look equally often could keep each other from seeing anything for ever.
  static constexpr std::chrono::milliseconds kRestMax{400};
  // So many of them in a row take some 10 s.
  static constexpr int kTooSoonMax = 40;
  // At least so many times as long as a look took: many who wait make it costly.
  static constexpr int kRestPerLook = 4;
  // The coordinator says more often whose the sessions of applications are, while they have any.
  static constexpr std::chrono::seconds kApplicationsKept{1};
  // After an answer that only an administrator can change.
  static constexpr std::chrono::seconds kRefused{60};
  // Of transactions for each other that one look tells of, the longest first: 700 kB at most, since
  // a message that is larger than the coordinator takes would end the link.
  static constexpr size_t kWaitsMax = 5'000;

  // Whose branch works on a session, as the database counts its sessions.
  using Owners = std::unordered_map<std::string, Gtrid>;

  // Prepared branches that have left their sessions, which a pool may have lent to other work: the
  // transaction and the session of each, "" where that is unknown. Nothing: they were not listed.
  using Detached = std::optional<std::multiset<std::pair<Gtrid, std::string>>>;

  // Whoever looks at the same server should have another `seed`.
  explicit LockWatch(uint64_t seed) : random_(seed) {}

  // The coordinator wants to know what is there from now on, and says whose the sessions of
  // applications are. Each group says so of its own transactions; the rounds are those of group 0.
  void Ask(MonotonicTime now, const link::LocksAsked& asked, uint32_t group = 0);
  // Another coordinator leads: it has heard nothing, and its rounds are others.
  void LeaderCame();

  // Whether to look now. `long_work`: a branch has been at work for kPatience.
  bool IsDue(MonotonicTime now, bool long_work) const;
  // When IsDue may change without any news; max: not before there are some.
  MonotonicTime Next(bool long_work) const;
  // A look begins, and these sessions of the agent are at work for somebody.
  void Begin(MonotonicTime now, Owners owners);
  // What it has found, with the owners of now. Nothing: the coordinator knows as much.
  std::optional<link::LockWaits> Found(MonotonicTime now, const std::string& resource,
                                       std::vector<branch::LockWait> waits, const Owners& owners,
                                       const Detached& detached = std::nullopt);
  enum class Failure : uint8_t {
    kPassing,
    kTooSoon,  // After a look of somebody else: the server has no news yet.
    kRefused,  // An administrator must act.
  };
  void Failed(MonotonicTime now, Failure failure);
  // Others look so often that nothing was seen for long.
  bool blind() const { return too_soon_ >= kTooSoonMax; }

  // How that transaction waited on the session in the last look; null: it did not.
  const branch::LockWait* WaitOf(const std::string& session, const Gtrid& gtrid) const;

 private:
  struct Named {
    MonotonicTime at{};
    uint64_t round = 0;  // The newest that had begun by then.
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
  int too_soon_ = 0;       // Looks in a row.
  MonotonicTime began_{};  // The last look.
  MonotonicTime rests_until_{};
  MonotonicTime again_{};
  bool looks_ = false;
  bool asked_ = false;               // Since the last look began.
  uint64_t round_ = 0;               // The coordinator's newest,
  uint64_t answering_ = 0;           // and when the look that runs began.
  bool answers_ = false;             // That look was asked for.
  link::LockWaits told_;             // What the coordinator believes.
  std::map<uint32_t, Named> named_;  // By group.
  Owners applications_;              // What all of them say.
  Owners owners_;                    // When the look began.
  std::unordered_map<std::string, std::vector<branch::LockWait>> waits_;  // By session.
};

}  // namespace assent::agent

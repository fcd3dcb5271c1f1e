// Allocates each resource's sessions: a request is granted now, later or never. Pure.
//
// Transactions that hold sessions and wait for more of them may wait for each other for ever. The
// one that closes such a ring hears so and begins anew; what it frees goes to the others first.
//
// While sessions are scarce, new transactions of a client that has its share of them leave what is
// free to clients that have less and wait.
#pragma once

#include <chrono>
#include <map>
#include <set>
#include <string>

#include "base/clock.h"
#include "base/ids.h"

namespace assent::agent {

// Not thread-safe.
class SessionShares {
 public:
  enum class Answer : uint8_t {
    kTake,     // There is one: it is counted as taken now.
    kBusy,     // Others hold them, and will let go.
    kTooMany,  // The transaction holds all there are by itself.
    kInVain,   // All are held by transactions that wait for more, as this one does.
  };

  // `most`: the sessions of each resource. `reservation`: how long a refused caller keeps its
  // claim.
  explicit SessionShares(size_t most, Duration reservation = kAsksAgain)
      : most_(most), reservation_(reservation) {}

  // `client`: who asks. A transaction's sessions of a resource count as those of the first.
  Answer Ask(const std::string& resource, const Gtrid& gtrid, const std::string& client,
             MonotonicTime now);
  // One that was taken is free again.
  void Give(const std::string& resource, const Gtrid& gtrid);

  // A refused caller that still wants a session asks again within this time.
  static constexpr Duration kAsksAgain = std::chrono::seconds(1);

 private:
  struct Holder {
    size_t sessions = 0;
    std::string client;
  };
  struct Client {
    size_t sessions = 0;
    MonotonicTime waits_until{};  // For a session for a new transaction.
  };
  struct Pool {
    size_t taken = 0;
    std::map<Gtrid, Holder> holders;
    std::map<std::string, Client> clients;  // That hold sessions or have waited lately.
    // A ring was broken: so long, new transactions wait for those that were in it.
    MonotonicTime kept_until{};
  };
  struct Wait {
    std::string resource;
    MonotonicTime until;
  };

  // Whether what is free is for clients that have less than their share, unlike this one. Forgets
  // clients that have none and wait no more.
  bool IsForOthers(Pool& pool, const std::string& client, MonotonicTime now) const;
  // By a transaction that holds sessions.
  bool IsWanted(const std::string& resource, MonotonicTime now) const;
  // Whether one of those that hold sessions of it will let go without having got another.
  bool Moves(const std::string& resource, const Gtrid& asker, MonotonicTime now,
             std::set<std::string>* seen) const;

  const size_t most_;
  const Duration reservation_;
  std::map<std::string, Pool> pools_;
  std::map<Gtrid, Wait> waits_;    // Of those that hold sessions.
  std::map<Gtrid, size_t> holds_;  // Sessions of all resources.
};

}  // namespace assent::agent

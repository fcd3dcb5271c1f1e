// Allocates each resource's sessions: a request is granted now, later or never. Pure.
//
// Transactions that hold sessions and wait for more can deadlock. The one that closes the cycle is
// refused and starts again; the sessions that it frees go to the others first.
//
// While sessions are scarce, new transactions of a client that has its share leave the free
// sessions to waiting clients that have less.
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
    kTake,      // A session is free, and now counts as taken.
    kBusy,      // Other transactions hold the sessions, and will release them.
    kTooMany,   // The transaction itself holds all the sessions.
    kDeadlock,  // Deadlock: all are held by transactions that also wait for more.
  };

  // `most`: the sessions of each resource. `reservation`: how long a refused caller keeps its
  // claim.
  explicit SessionShares(size_t most, Duration reservation = kRetryWindow)
      : most_(most), reservation_(reservation) {}

  // `client`: the requester. A transaction's sessions of a resource all count for the client that
  // took the first one.
  Answer Ask(const std::string& resource, const Gtrid& gtrid, const std::string& client,
             MonotonicTime now);
  // Releases a session.
  void Give(const std::string& resource, const Gtrid& gtrid);

  // A refused caller that still wants a session asks again within this time.
  static constexpr Duration kRetryWindow = std::chrono::seconds(1);

 private:
  struct Holder {
    size_t sessions = 0;
    std::string client;
  };
  struct Client {
    size_t sessions = 0;
    MonotonicTime waits_until{};  // Until then it waits for a session for a new transaction.
  };
  struct Pool {
    size_t taken = 0;
    std::map<Gtrid, Holder> holders;
    std::map<std::string, Client> clients;  // Those that hold sessions or waited recently.
    // After a deadlock was broken, new transactions yield to those in the cycle until this time.
    MonotonicTime kept_until{};
  };
  struct Wait {
    std::string resource;
    MonotonicTime until;
  };

  // Whether the free sessions are reserved for clients that, unlike this one, have less than their
  // share. Forgets clients that have no session and no longer wait.
  bool IsForOthers(Pool& pool, const std::string& client, MonotonicTime now) const;
  // Whether a transaction that holds sessions waits for one of this resource.
  bool IsWanted(const std::string& resource, MonotonicTime now) const;
  // Whether some holder of the resource's sessions will release one without first getting another.
  bool Moves(const std::string& resource, const Gtrid& asker, MonotonicTime now,
             std::set<std::string>* seen) const;

  const size_t most_;
  const Duration reservation_;
  std::map<std::string, Pool> pools_;
  std::map<Gtrid, Wait> waits_;    // Only of transactions that hold sessions.
  std::map<Gtrid, size_t> holds_;  // Session counts over all resources.
};

}  // namespace assent::agent

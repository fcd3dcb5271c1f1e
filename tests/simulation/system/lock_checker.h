// What must hold of named locks (docs/internals/protocols.md 5.3), by the log and by what clients
// were told. It keeps the rules by itself, so that a mistake of the product's table is not its own,
// too.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "coordinator/core/decision_table.h"

namespace assent::simulation {

class LockChecker {
 public:
  // ---- Records, in the order of the log. Each answers what is wrong, or nothing. ----
  std::string OnRecord(const coordinator::LockChanges& record);
  std::string OnCommitted(const Gtrid& gtrid);
  void OnEnd(const Gtrid& gtrid);

  // A client heard that it has the lock.
  std::string OnTold(const std::string& name, const coordinator::LockOwner& owner, uint64_t token);

  // Who still has one, or nothing.
  std::string WhyHeld() const;
  size_t grants() const { return grants_.size(); }

 private:
  struct Grant {
    std::string name;
    coordinator::LockOwner owner;
    bool shared = false;
  };

  void TakeGrant(const coordinator::LockChange& change);
  void Release(const std::string& name, const coordinator::LockOwner& owner);
  void ReleaseAll(const coordinator::LockOwner& owner);

  std::vector<Grant> grants_;  // The first has token 1.
  std::map<std::string, std::vector<Grant>> held_;
  std::set<Gtrid> committed_;  // And not ended.
  std::set<Gtrid> let_go_;     // Transactions whose locks were released without an END.
};

}  // namespace assent::simulation

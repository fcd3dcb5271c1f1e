// The local names of a simulated database's transactions, and its table assent_names.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>

#include "base/ids.h"
#include "tests/simulation/system/timeline.h"

namespace assent::simulation {

class SimNames {
 public:
  explicit SimNames(const Timeline& timeline) : timeline_(timeline) {}

  // Returns the name of the session's transaction.
  std::string Begin(uint64_t session) {
    const std::string digits = std::to_string(session);
    return of_session_[session] = std::string(32 - digits.size(), '0') + digits;
  }
  void Prepared(uint64_t session, const Gid& gid) {
    if (of_session_.contains(session)) prepared_[gid] = of_session_.at(session);
  }
  void Ended(const Gid& gid, bool commit) { committed_ += prepared_.erase(gid) > 0 && commit; }

  // Empty unless the branch is prepared under a local name.
  std::string PreparedAs(const Gid& gid) const {
    return prepared_.contains(gid) ? prepared_.at(gid) : "";
  }
  size_t committed() const { return committed_; }

  // As DDL on the table does.
  void Block(Micros time) { blocked_until_ = std::max(blocked_until_, timeline_.now() + time); }
  bool readable() const { return timeline_.now() >= blocked_until_; }

 private:
  const Timeline& timeline_;
  std::map<uint64_t, std::string> of_session_;
  std::map<Gid, std::string> prepared_;
  size_t committed_ = 0;
  Micros blocked_until_ = 0;
};

}  // namespace assent::simulation

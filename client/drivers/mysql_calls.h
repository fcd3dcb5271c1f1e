// Finds a rollback to a savepoint across a call to another service, on MariaDB and MySQL.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

namespace assent::client::internal {

// The server counts the rollbacks since the first call. Each must be one that this class has seen
// to return to a savepoint after the latest call, so a statement that it can't read aborts.
class MysqlCalls {
 public:
  // `count_rollbacks` returns the server's count of ROLLBACK TO statements on the session.
  template <typename Count>
  void NoteCall(Count count_rollbacks) {
    if (!rollbacks_) rollbacks_ = count_rollbacks();
    later_savepoints_.clear();
  }

  // Takes the first words of a statement that has succeeded, in lower case and without quotes.
  void NoteStatement(const std::vector<std::string>& words) {
    if (!rollbacks_) return;
    if (words[0] == "savepoint") later_savepoints_.emplace(words.begin() + 1, words.end());
    auto name = std::ranges::find(words, "to");
    if (words[0] != "rollback" || name == words.end()) return;
    if (++name != words.end() && *name == "savepoint") ++name;
    if (later_savepoints_.contains({name, words.end()})) ++*rollbacks_;
  }

  template <typename Count>
  bool WereCrossed(Count count_rollbacks) const {
    return rollbacks_ && count_rollbacks() != *rollbacks_;
  }

 private:
  std::optional<uint64_t> rollbacks_;  // The expected count. Unset before the first call.
  std::set<std::vector<std::string>> later_savepoints_;
};

}  // namespace assent::client::internal

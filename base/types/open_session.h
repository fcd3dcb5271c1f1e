// A database session with an open transaction, as another session sees it.
#pragma once

#include <chrono>
#include <optional>
#include <string>

#include "base/ids.h"

namespace assent::branch {

struct OpenSession {
  std::string id;             // As in AppHeld.connection_id.
  std::string transaction{};  // Differs between the transactions of the session.
  std::optional<Gid> gid{};   // Set if the session is inside this unprepared branch.
  bool tagged = false;        // It is inside some branch; the server does not say which.
  bool locks_rows = false;
  // Of the transaction; unset if this user may not see it.
  std::optional<std::chrono::milliseconds> age{};
  std::chrono::milliseconds idle{0};  // Since its last statement ended.
  std::string command{};              // The SQL with which an administrator ends the session.
  std::string local_name{};           // With `gid`, if the branch is promoted.
  bool of_resource = false;           // With `tagged`: no other resource uses this database.
};

}  // namespace assent::branch

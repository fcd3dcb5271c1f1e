#include "client/internal/error_messages.h"

#include <algorithm>
#include <initializer_list>
#include <utility>

namespace assent::client::internal {

BranchCause TransientCauseIn(std::string_view message) {
  static constexpr std::pair<std::string_view, BranchCause> kMessages[] = {
      {"assent: the server is not the primary", BranchCause::kNotPrimary},
      {"running with the --read-only", BranchCause::kNotPrimary},
      {"running with the --super-read-only", BranchCause::kNotPrimary},
      {"Running in read-only mode", BranchCause::kNotPrimary},
      {"Server shutdown in progress", BranchCause::kConnectionLost},
      {"Connection was killed", BranchCause::kConnectionLost},
      {"deadlock detected", BranchCause::kDeadlock},
      {"Deadlock found when trying to get lock", BranchCause::kDeadlock},
      {"could not serialize access", BranchCause::kSerialization},
      {"Table definition has changed", BranchCause::kSerialization},
      {"canceling statement due to lock timeout", BranchCause::kLockTimeout},
      {"Lock wait timeout exceeded", BranchCause::kLockTimeout},
      {"server closed the connection unexpectedly", BranchCause::kConnectionLost},
      {"terminating connection due to", BranchCause::kConnectionLost},
      {"client encoding: not connected", BranchCause::kConnectionLost},  // libpqxx 6

      {"erver has gone away", BranchCause::kConnectionLost},
      {"server during query", BranchCause::kConnectionLost}};
  for (const auto& [text, cause] : kMessages) {
    if (Mentions(message, text)) return cause;
  }
  return BranchCause::kUnspecified;
}

bool IsConnectFailure(std::string_view message) {
  const auto any = [message](std::initializer_list<std::string_view> parts) {
    return std::ranges::any_of(parts, [message](auto part) { return Mentions(message, part); });
  };
  if (any({"connection to server at \"", "connection to server on socket"}) &&
      any({"closed the connection", "timeout expired", "SSL SYSCALL", "terminating connection",
           "session is read-only", "in hot standby mode"})) {
    return true;
  }
  return any({"Is the server running", "the database system is ", "could not translate host name",
              "server host '", "server at 'handshake", "reading initial communication packet",
              "reading authorization packet", "currently in offline mode"}) ||
         (any({"Can't connect to "}) && any({"server on '", "server through socket"}));
}

}  // namespace assent::client::internal

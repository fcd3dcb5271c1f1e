// The values with which a coordinator checks a server against the history of its resource
// (docs/internals/history.md). Adapters, agents and coordinators share them.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace assent::history {

// A row that an agent writes into the database. A server that has it has the branches it covers.
struct Mark {
  uint64_t number = 0;    // Increases over all generations. 0: no mark.
  uint64_t branches = 0;  // It covers this many of the resource's committed branches,
  uint64_t epoch = 0;     // and every transaction before this gtrid has ended there.
  uint64_t seq = 0;
  bool operator==(const Mark&) const = default;
};

// Where a branch was prepared.
struct Stamp {
  std::string run{};       // One start of one server. Empty: unknown.
  std::string position{};  // In the server's log, at or after the PREPARE. Empty: unknown.
  bool operator==(const Stamp&) const = default;
};

// Whether `text` has the form that adapters give a run.
inline bool IsRun(std::string_view text) {
  constexpr size_t kRunBytes = 13;
  return text.size() == kRunBytes &&
         text.find_first_not_of("0123456789abcdefghijklmnopqrstuvwxyz") == std::string_view::npos;
}

// Clients carry a stamp at the end of the evidence in a ticket.
inline constexpr std::string_view kStampKey = " run=";
inline constexpr size_t kStampBytesMax = 128;

inline std::string ToString(const Stamp& stamp) {
  return stamp.position.empty() ? stamp.run : stamp.run + "/" + stamp.position;
}

inline Stamp ParseStamp(std::string_view text) {
  if (text.size() > kStampBytesMax) return {};
  const size_t slash = text.find('/');
  if (slash == std::string_view::npos) return {.run = std::string(text)};
  return {std::string(text.substr(0, slash)), std::string(text.substr(slash + 1))};
}

inline std::string WithStamp(std::string evidence, const Stamp& stamp) {
  if (!stamp.run.empty()) evidence.append(kStampKey).append(ToString(stamp));
  return evidence;
}

// Removes the stamp that WithStamp has added.
inline Stamp TakeStamp(std::string* evidence) {
  const size_t at = evidence->rfind(kStampKey);
  if (at == std::string::npos || evidence->find(' ', at + 1) != std::string::npos) return {};
  Stamp stamp = ParseStamp(std::string_view(*evidence).substr(at + kStampKey.size()));
  evidence->resize(at);
  return stamp;
}

// Asks whether the server has a branch or, without a gid, a position.
struct Probe {
  std::string gid{};
  std::string evidence{};
  std::string position{};
};

// The numbers are those of assent.v1.HistoryChecked.Presence.
enum class Presence : uint8_t {
  kUnknown = 0,
  kPrepared = 1,
  kReceived = 2,  // The server has replicated this position from its predecessor.
  kMissing = 3,
  kRolledBack = 4,  // Its transaction id is aborted, even if the server has received its PREPARE.
  kCommitted = 5,   // The row that the branch wrote is committed.
  kNoRow = 6,       // As kUnknown, on a server that keeps no trace of a rollback.
};

// The proof of its commit that a branch can leave without a further round trip. The numbers are
// those of assent.v1.HistoryChecked.Proof.
enum class Proof : uint8_t {
  kNone = 0,
  kPosition = 1,  // The session reads the log's position just before PREPARE.
  kRow = 2,       // The branch inserts a row.
};

struct Query {
  uint64_t request = 0;
  std::string resource{};
  // The group, which has its own row.
  uint64_t incarnation = 0;
  uint32_t group = 0;
  // As the history records them.
  std::string identity{};
  std::string run{};
  uint64_t stored = 0;  // The number of the last stored mark.
  // Written only on `run`, and only if the row has reached `stored`.
  std::optional<Mark> write{};
  std::vector<Probe> probes{};
  bool explain = false;  // Asks for Report::table_remedy. Not sent over links.
};

struct Report {
  uint64_t request = 0;
  std::string resource{};
  std::string problem{};  // Why the server was not checked.
  bool standby = false;   // With `problem`: the server is not a primary.
  std::string identity{};
  bool same_database = false;  // As Query::identity. MySQL's identity changes at a failover.
  std::string server{};        // Stays the same when the server restarts, but not at a failover.
  Stamp now{};
  bool synchronous = false;        // Commits wait for a replica.
  bool session_positions = false;  // Sessions may vote for themselves with a position.
  Proof proof = Proof::kNone;
  std::optional<Mark> row{};         // After the write. Unset: the agent may not read the table.
  std::string table_problem{};       // Why marks can't be stored.
  std::string table_remedy{};        // Not sent over links.
  std::vector<Presence> presence{};  // One for each probe.
};

}  // namespace assent::history

#include "adapters/postgres/locks/locks.h"

#include <algorithm>
#include <array>
#include <charconv>
#include <cstddef>
#include <cstdint>
#include <optional>

namespace assent::adapters::postgres {
namespace {

// Weakest first, each with a bit mask of the modes that it conflicts with: "Conflicting Lock Modes"
// in PostgreSQL's manual.
struct Mode {
  std::string_view name;
  uint8_t conflicts;
};
constexpr std::array<Mode, 8> kModes{{{"AccessShareLock", 0b10000000},
                                      {"RowShareLock", 0b11000000},
                                      {"RowExclusiveLock", 0b11110000},
                                      {"ShareUpdateExclusiveLock", 0b11111000},
                                      {"ShareLock", 0b11101100},
                                      {"ShareRowExclusiveLock", 0b11111100},
                                      {"ExclusiveLock", 0b11111110},
                                      {"AccessExclusiveLock", 0b11111111}}};

std::optional<size_t> ModeOf(std::string_view name) {
  for (size_t i = 0; i < kModes.size(); ++i) {
    if (kModes[i].name == name) return i;
  }
  return std::nullopt;  // SIReadLock never blocks.
}

}  // namespace

bool Conflict(std::string_view held, std::string_view wanted) {
  const auto a = ModeOf(held);
  const auto b = ModeOf(wanted);
  return a && b && (kModes[*a].conflicts >> *b & 1) != 0;
}

std::string ObjectOf(const std::string& lock) {
  std::string row;
  for (const char* column : {"locktype", "database", "relation", "page", "tuple", "virtualxid",
                             "transactionid", "classid", "objid", "objsubid"}) {
    row += (row.empty() ? "ROW(" : ", ") + lock + "." + column;
  }
  return row + ")::text";
}

std::vector<int> ReadPids(std::string_view text) {
  std::vector<int> pids;
  while (!text.empty()) {
    int pid = 0;
    const size_t end = std::min(text.find(','), text.size());
    std::from_chars(text.data(), text.data() + end, pid);
    pids.push_back(pid);
    text.remove_prefix(std::min(end + 1, text.size()));
  }
  return pids;
}

}  // namespace assent::adapters::postgres

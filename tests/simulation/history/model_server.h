// A database server as a log that can be copied, truncated and forked.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/types/history.h"

namespace assent::simulation {

struct ModelServer {
  // Without a gid or a mark, it is another application's write.
  struct Entry {
    std::string gid{};
    bool commit = false;
    std::optional<history::Mark> mark{};
  };

  std::vector<Entry> log{};
  uint64_t run = 1;
  uint64_t timeline = 1;
  std::optional<size_t> promoted_at{};  // In this run.
  bool up = true;

  history::Stamp stamp() const;
  bool Has(const std::string& gid) const;
  // As an adapter that has no transaction status, so that only marks and positions count.
  history::Report Check(const history::Query& query);
};

}  // namespace assent::simulation

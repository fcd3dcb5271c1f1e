// Counts live transactions per client, to share the remaining capacity fairly.
#pragma once

#include <cstddef>
#include <memory>
#include <string>
#include <unordered_map>
#include <utility>

namespace assent::coordinator {

// Must outlive every Place. Not thread-safe.
class ClientShares {
 private:
  using Entry = std::pair<const std::string, size_t>;
  struct Leave {
    std::unordered_map<std::string, size_t>* counts;
    void operator()(Entry* entry) const {
      if (--entry->second == 0) counts->erase(counts->find(entry->first));
    }
  };

 public:
  // Counts a transaction for as long as it exists.
  using Place = std::unique_ptr<Entry, Leave>;

  Place Take(const std::string& client) {
    Entry& entry = *counts_.try_emplace(client, 0).first;
    ++entry.second;
    return Place(&entry, Leave{&counts_});
  }
  size_t Of(const std::string& client) const {
    const auto found = counts_.find(client);
    return found == counts_.end() ? 0 : found->second;
  }
  // Whether `client` has less than an equal share of `all` among the active clients.
  bool IsBelowShare(const std::string& client, size_t all) const {
    const size_t clients = counts_.size() + (counts_.contains(client) ? 0 : 1);
    return Of(client) < all / clients;
  }

 private:
  std::unordered_map<std::string, size_t> counts_;
};

}  // namespace assent::coordinator

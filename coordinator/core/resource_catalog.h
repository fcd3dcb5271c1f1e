// The resources of a cluster and their agents, connected or not. Only an operator removes an entry.
// Part of the replicated state.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <set>
#include <string>

namespace assent::coordinator {

struct CatalogResource {
  std::string name{};
  // These three are empty until an agent has reached the database.
  std::string kind{};
  std::string identity{};
  std::string server{};
  std::set<std::string> agents{};  // Each may have evidence in its journal.
  bool pinned = false;  // The resource has a history: only a new generation changes its identity.
  // As in assent.v1.CatalogEntry.
  bool outbox = false;
  bool service = false;

  bool operator==(const CatalogResource&) const = default;
};

struct CatalogChange {
  // The numbers are those of assent.v1.CatalogChange.Kind.
  enum class Kind : uint8_t { kAdd = 1, kRemove = 2, kRemoveAgents = 3, kConfirm = 4 };

  Kind kind = Kind::kAdd;
  CatalogResource resource{};

  bool operator==(const CatalogChange&) const = default;
};

struct ResourceCatalog {
  static constexpr size_t kResourcesMax = 100'000;
  static constexpr size_t kAgentsMax = 10'000;  // Of one resource.

  void Apply(const CatalogChange& change);
  // Merges `resource` into the entry of its name. Exceeding a limit makes the catalog unconfirmed.
  void Add(const CatalogResource& resource);
  void Pin(const std::string& name, const std::string& identity);
  // Whether Add would change nothing.
  bool Covers(const CatalogResource& resource) const;
  const CatalogResource* Find(const std::string& name) const;

  bool operator==(const ResourceCatalog&) const = default;

  std::map<std::string, CatalogResource> resources;
  bool unconfirmed = false;  // Entries may be missing, until an operator confirms the list.
  bool shrunk = false;       // An entry, and so its evidence, was removed since the last restore.
};

}  // namespace assent::coordinator

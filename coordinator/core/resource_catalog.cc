#include "coordinator/core/resource_catalog.h"

#include <algorithm>

namespace assent::coordinator {
namespace {

bool Describes(const CatalogResource& update, const CatalogResource& entry) {
  return !update.kind.empty() && (!entry.pinned || update.identity == entry.identity);
}

}  // namespace

void ResourceCatalog::Pin(const std::string& name, const std::string& identity) {
  CatalogResource& entry = resources[name];
  entry.name = name;
  entry.identity = identity;
  entry.pinned = true;
}

void ResourceCatalog::Apply(const CatalogChange& change) {
  switch (change.kind) {
    case CatalogChange::Kind::kAdd:
      Add(change.resource);
      break;
    case CatalogChange::Kind::kRemove:
      shrunk = true;
      resources.erase(change.resource.name);
      break;
    case CatalogChange::Kind::kRemoveAgents:
      shrunk = true;
      if (const auto entry = resources.find(change.resource.name); entry != resources.end()) {
        for (const std::string& agent : change.resource.agents) entry->second.agents.erase(agent);
      }
      break;
    case CatalogChange::Kind::kConfirm:
      unconfirmed = false;
      break;
  }
}

void ResourceCatalog::Add(const CatalogResource& resource) {
  if (resources.size() >= kResourcesMax && !resources.contains(resource.name)) {
    unconfirmed = true;
    return;
  }
  CatalogResource& entry = resources[resource.name];
  entry.name = resource.name;
  if (Describes(resource, entry)) {
    entry.pinned = entry.pinned || resource.pinned;
    entry.kind = resource.kind;
    entry.identity = resource.identity;
    entry.server = resource.server;
  }
  entry.outbox = entry.outbox || resource.outbox;
  entry.service = entry.service || resource.service;
  for (const std::string& agent : resource.agents) {
    if (entry.agents.size() < kAgentsMax) entry.agents.insert(agent);
    if (!entry.agents.contains(agent)) unconfirmed = true;
  }
}

bool ResourceCatalog::Covers(const CatalogResource& resource) const {
  const CatalogResource* entry = Find(resource.name);
  if (entry == nullptr) return unconfirmed && resources.size() >= kResourcesMax;
  if ((resource.outbox && !entry->outbox) || (resource.service && !entry->service)) return false;
  if (Describes(resource, *entry) &&
      (entry->kind != resource.kind || entry->identity != resource.identity ||
       entry->server != resource.server)) {
    return false;
  }
  return (unconfirmed && entry->agents.size() >= kAgentsMax) ||
         std::ranges::includes(entry->agents, resource.agents);
}

const CatalogResource* ResourceCatalog::Find(const std::string& name) const {
  const auto entry = resources.find(name);
  return entry == resources.end() ? nullptr : &entry->second;
}

}  // namespace assent::coordinator

// The calls that list, check, pause and drain resources and agents.
#pragma once

#include <string>
#include <vector>

#include "base/clock.h"
#include "base/types/checkup.h"
#include "coordinator/core/resource_catalog.h"
#include "coordinator/server/state/replies.h"

namespace assent::coordinator {

struct PauseAnswer {};
struct PauseCall {
  static constexpr Scope kScope = Scope::kEachGroup;
  std::string resource;
  bool pause = true;  // False resumes the resource.
  Reply<PauseAnswer> reply;
  Operator by{};
};

struct ListedResource {
  CatalogResource entry;
  std::vector<std::string> connected{};  // The agents that serve it now.
};
struct ResourcesAnswer {
  std::vector<ListedResource> resources{};
  std::string incomplete;  // As Node::WhyCatalogIncomplete.
};
struct ResourcesCall {
  Reply<ResourcesAnswer> reply;
};

struct CatalogAnswer {};
struct CatalogCall {
  static constexpr Scope kScope = Scope::kEachGroup;
  CatalogChange change;
  bool force = false;
  Reply<CatalogAnswer> reply{};
  Operator by{};
};

struct DrainAnswer {
  uint64_t live = 0;     // Branches of transactions that are not decided,
  uint64_t pending = 0;  // and of those that are, and have not ended.
};
struct DrainCall {
  static constexpr Scope kScope = Scope::kEachGroup;
  std::string agent;
  Duration keep{};
  Reply<DrainAnswer> reply;
  Operator by{};
};

// The result of testing a database or an agent; see v1::ExamineReply.
struct Examination {
  std::string resource;  // Empty: the agent itself.
  std::string agent;
  std::string server;
  std::vector<checkup::Check> checks;
};
struct ExamineAnswer {
  std::vector<Examination> examinations;
  std::vector<UnaskedResource> unasked;
};
struct ExamineCall {
  std::vector<std::string> resources;  // Empty: all.
  Reply<ExamineAnswer> reply;
};
// Makes agents create their tables in the resource's database.
struct InitResourceCall {
  std::string resource;
  Reply<ExamineAnswer> reply;
  Operator by{};
};

}  // namespace assent::coordinator

#include "tests/simulation/system/name_lookup.h"

#include <algorithm>

#include "adapters/common/promotion.h"

namespace assent::simulation {

bool NameLookup::IsUnidentified(const Gid& gid) {
  const std::string name = database_.names().PreparedAs(gid);
  if (name.empty() || known_.GidOf(name)) return false;
  if (!database_.names().readable() || bug_ == NamingBug::kNeverListed) return true;
  known_.Add(name, gid);
  return false;
}

bool NameLookup::AnyUnidentified() {
  return std::ranges::any_of(database_.prepared(),
                             [this](const auto& branch) { return IsUnidentified(branch.first); });
}

agent::FinishAnswered NameLookup::Finish(const Gid& gid, agent::Decision decision,
                                         std::string evidence, agent::JournalState word,
                                         const SimDatabase::Via& via) {
  const bool commit = decision == agent::Decision::kCommit;
  const std::string name = adapters::TakeLocalName(&evidence);
  const std::string real_name = database_.names().PreparedAs(gid);
  if (commit && !real_name.empty() && name != real_name) {
    checker_.Wrong("L3: the order to commit " + Short(gid) + " lacks its local name");
  }
  const bool careless = bug_ == NamingBug::kUnidentifiedIsAbsent;
  if (!name.empty() && !careless) known_.Add(name, gid);
  const bool listed = database_.prepared().contains(gid) && !IsUnidentified(gid);
  if (!database_.up() || listed || !AnyUnidentified()) {
    return database_.Finish(gid, decision, evidence, word, via);
  }
  agent::FinishAnswered answer{.on_session = via.session.has_value(), .no_effect = true};
  if (commit && !careless) return answer;
  if (!IsUnidentified(gid)) return database_.Finish(gid, decision, evidence, word, via);
  answer.finish = branch::Finish::kDone;  // A later scan finds it as an orphan.
  return answer;
}

std::optional<std::vector<agent::ListedBranch>> NameLookup::List() {
  auto listed = database_.List();
  if (!listed) return listed;
  std::erase_if(*listed, [this](const auto& branch) { return IsUnidentified(branch.gid); });
  for (agent::ListedBranch& branch : *listed) {
    branch.evidence =
        adapters::WithLocalName(database_.names().PreparedAs(branch.gid), branch.evidence);
  }
  return listed;
}

std::optional<std::string> NameLookup::Find(const Gid& gid) {
  return IsUnidentified(gid) ? std::nullopt : database_.Find(gid);
}

branch::Found NameLookup::Inspect(const Gid& gid, std::string evidence, agent::JournalState word) {
  adapters::TakeLocalName(&evidence);
  if (!Find(gid) && AnyUnidentified()) return branch::Found::kUnknown;
  return database_.Inspect(gid, evidence, word);
}

}  // namespace assent::simulation

#include "coordinator/server/recovery/inspections.h"

#include <algorithm>
#include <set>
#include <utility>

namespace assent::coordinator {
namespace {

std::set<std::string> CatalogAgents(const Node& node) {
  std::set<std::string> agents;
  for (auto& [name, resource] : node.Resources()) agents.merge(resource.agents);
  return agents;
}

}  // namespace

using link::InspectedBranch;

bool Inspections::Findings::Answered(const std::string& resource) const {
  return std::ranges::count(unasked, resource, &UnaskedResource::resource) == 0;
}

void Inspections::Ask(const std::vector<InspectedBranch>& branches, Done done) {
  ByResource by_resource;
  for (const InspectedBranch& one : branches) by_resource[one.gid.bqual.resource].push_back(one);
  Ask(std::move(by_resource), {}, node_.limits().inspection_timeout, std::move(done));
}

void Inspections::AskOnePhase(const std::vector<InspectedBranch>& branches, size_t turn,
                              Done done) {
  const std::string& resource = branches.front().gid.bqual.resource;
  std::vector<LinkId> able = node_.agents().ServingLinks(resource);
  std::erase_if(able,
                [this](LinkId id) { return !node_.agents().Find(id)->hello.reads_one_phase; });
  if (able.empty()) return done({});
  AgentRegistry::Link& link = *node_.agents().Find(able[turn % able.size()]);
  Asked asked;
  for (const InspectedBranch& one : branches) asked.emplace(one.gid, false);
  const uint64_t round = questions_.Begin(std::move(done));
  const uint64_t request = questions_.Add({round, resource, link.hello.agent_id, std::move(asked)});
  link.gathered.inspects.push_back(
      {.request = request, .resource = resource, .branches = branches, .one_phase = true});
  questions_.Wait(round);
}

void Inspections::AskAll(const std::vector<InspectedBranch>& branches, Done done) {
  ByResource by_resource;
  for (const InspectedBranch& one : branches) by_resource[one.gid.bqual.resource].push_back(one);
  for (const auto& [name, known] : node_.Resources()) by_resource[name];
  Ask(std::move(by_resource), {.list_all = true, .journal = true},
      node_.limits().inspection_timeout, [this, done = std::move(done)](Findings findings) {
        auto of_journal = [](const UnaskedResource& one) { return one.resource.empty(); };
        std::ranges::copy_if(findings.unasked, std::back_inserter(findings.unread), of_journal);
        std::erase_if(findings.unasked, of_journal);
        // This includes the agents that have entered the catalog since the questions were sent.
        for (const std::string& agent : CatalogAgents(node_)) {
          if (findings.journals.contains(agent) ||
              std::ranges::count(findings.unread, agent, &UnaskedResource::agent) > 0) {
            continue;
          }
          findings.unread.push_back({.agent = agent,
                                     .reason = "not connected (start it with its data directory, "
                                               "after a restore with --repin)"});
        }
        done(std::move(findings));
      });
}

void Inspections::AskJournals(uint64_t round, const ByResource& by_resource) {
  link::InspectAsked question{.journal = true};
  for (const auto& [resource, branches] : by_resource) {
    for (const InspectedBranch& one : branches) question.branches.push_back({one.gid});
  }
  for (auto& [id, link] : node_.agents().links()) {
    const std::string& agent = link.hello.agent_id;
    if (!link.hello.reports_journal) {
      questions_.FindingsOf(round).unread.push_back({.agent = agent, .reason = kOlderAgent});
      continue;
    }
    question.request = questions_.Add({.round = round, .agent = agent});
    link.gathered.inspects.push_back(question);
  }
}

void Inspections::AskListed(const std::set<std::string>& resources, Done done) {
  ByResource by_resource;
  for (const std::string& name : resources) by_resource[name];
  Ask(std::move(by_resource), {.list_all = true}, kTimeout, std::move(done));
}

void Inspections::AskPositions(Done done) {
  ByResource by_resource;
  for (const auto& [name, known] : node_.Resources()) by_resource[name];
  Ask(std::move(by_resource), {.position = true}, kTimeout, std::move(done));
}

void Inspections::Ask(ByResource by_resource, const link::InspectAsked& form, Duration timeout,
                      Done done) {
  const uint64_t round = questions_.Begin(std::move(done), timeout);
  if (form.journal) {
    node_.NoteCatalogGap(&questions_.FindingsOf(round).unasked);
    AskJournals(round, by_resource);
  }
  for (auto& [resource, branches] : by_resource) {
    UnaskedResource unasked{.resource = resource};
    AgentRegistry::Link* link = questions_.LinkTo(resource, &AgentHello::inspects, &unasked);
    if (link == nullptr) {
      questions_.FindingsOf(round).unasked.push_back(std::move(unasked));
      continue;
    }
    Asked asked;
    for (const InspectedBranch& one : branches) asked.emplace(one.gid, false);
    link::InspectAsked question = form;
    question.request = questions_.Add({.round = round,
                                       .resource = resource,
                                       .agent = link->hello.agent_id,
                                       .note = std::move(asked)});
    question.journal = false;
    question.resource = resource;
    question.branches = std::move(branches);
    link->gathered.inspects.push_back(std::move(question));
  }
  questions_.Wait(round);
}

void Inspections::Take(const link::Inspected& told) {
  auto* question = questions_.Find(told.request);
  if (question == nullptr) return;  // Too late.
  Findings& findings = questions_.FindingsOf(question->round);
  for (const branch::Inspection& one : told.branches) {
    auto asked = question->note.find(one.gid);
    if (asked != question->note.end() && !std::exchange(asked->second, true)) {
      findings.of.emplace(one.gid, one);
    } else {
      findings.listed.emplace(one.gid.gtrid, Listed{one.gid, question->resource, one.prepared_for});
    }
  }
  for (const link::BranchFact& fact : told.journal.facts) {
    findings.facts.emplace(fact.gid.gtrid, ReportedFact{question->agent, fact});
  }
  if (question->resource.empty() && !told.more && told.problem.empty()) {
    findings.journals[question->agent] = {.commits = told.journal.commits,
                                          .attempts = told.journal.attempts,
                                          .app_finished = told.journal.app_finished};
  }
  if (!told.position.empty()) findings.positions.emplace(question->resource, told.position);
  if (!told.more) questions_.Close(told.request, told.problem);
}

}  // namespace assent::coordinator

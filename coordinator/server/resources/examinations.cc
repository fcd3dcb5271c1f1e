#include "coordinator/server/resources/examinations.h"

#include <algorithm>
#include <tuple>

namespace assent::coordinator {
namespace {

// By resource and agent; results about the agents themselves come last.
void Sort(std::vector<Examination>* examinations) {
  const auto key = [](const Examination& one) {
    return std::tuple(one.resource.empty(), one.resource, one.agent);
  };
  std::sort(examinations->begin(), examinations->end(),
            [&](const Examination& a, const Examination& b) { return key(a) < key(b); });
}

}  // namespace

void Examinations::Ask(std::set<std::string> wanted, bool make_tables, Reply<ExamineAnswer> reply) {
  Round round{.id = questions_.Begin([reply = std::move(reply)](ExamineAnswer answer) {
                Sort(&answer.examinations);
                reply(std::move(answer));
              }),
              .wanted = std::move(wanted),
              .make_tables = make_tables};
  for (auto& [id, link] : node_.agents().links()) Ask(link, round);

  if (round.wanted.empty()) {
    for (const auto& [name, resource] : node_.Resources()) round.wanted.insert(name);
    // During an upgrade the health model warns instead.
    if (node_.Has(LogFeature::kCatalog)) {
      node_.NoteCatalogGap(&questions_.FindingsOf(round.id).unasked);
    }
  }
  for (const std::string& name : round.wanted) {
    if (round.found.contains(name)) continue;
    questions_.FindingsOf(round.id).unasked.push_back(
        {.resource = name, .reason = "no connected agent has it in its configuration"});
  }
  questions_.Wait(round.id);
}

void Examinations::Ask(AgentRegistry::Link& link, Round& round) {
  const std::string& agent = link.hello.agent_id;
  std::vector<std::string> names = link.hello.configured;
  if (names.empty()) {
    for (const ServedResource& served : link.hello.resources) names.push_back(served.name);
  }
  if (!round.wanted.empty()) {
    std::erase_if(names, [&](const std::string& name) { return !round.wanted.contains(name); });
  }
  if (names.empty()) return;
  round.found.insert(names.begin(), names.end());
  if (round.make_tables ? !link.hello.makes_tables : link.hello.configured.empty()) {
    for (const std::string& name : names) {
      questions_.FindingsOf(round.id).unasked.push_back(
          {.resource = name,
           .agent = agent,
           .reason = "its agent runs an older version that does not support this request"});
    }
    return;
  }
  if (!round.make_tables) names.emplace_back();  // The agent itself.
  for (const std::string& name : names) {
    if (link.StandingOf(name) == Standing::kStandby && node_.agents().IsServed(name)) {
      questions_.FindingsOf(round.id).examinations.push_back(
          {name, agent, "", {{.name = "standby", .found = "another agent serves the primary"}}});
      continue;
    }
    const uint64_t request =
        questions_.Add({.round = round.id, .resource = name, .agent = agent, .note = {}});
    link.gathered.examines.push_back(
        {.request = request, .resource = name, .make_tables = round.make_tables});
  }
}

void Examinations::Take(const link::Examined& told) {
  const auto* question = questions_.Find(told.request);
  if (question == nullptr) return;  // Too late.
  if (told.problem.empty()) {
    questions_.FindingsOf(question->round)
        .examinations.push_back({.resource = question->resource,
                                 .agent = question->agent,
                                 .server = told.server,
                                 .checks = told.checks});
  }
  questions_.Close(told.request, told.problem);
}

}  // namespace assent::coordinator

#include "coordinator/server/queries/queries.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <string_view>
#include <utility>

namespace assent::coordinator {
namespace {

// Extra time for the agent to report its own timeout.
constexpr std::chrono::seconds kAfterLimit{1};

// `*` stands for any text, `?` for one character.
bool Matches(std::string_view pattern, std::string_view name) {
  size_t at = 0;
  size_t star = std::string_view::npos;
  size_t behind_star = 0;  // In the name: where the text of the last star ends.
  size_t i = 0;
  while (i < name.size()) {
    if (at < pattern.size() && (pattern[at] == '?' || pattern[at] == name[i])) {
      ++at;
      ++i;
    } else if (at < pattern.size() && pattern[at] == '*') {
      star = at++;
      behind_star = i;
    } else if (star != std::string_view::npos) {
      at = star + 1;
      i = ++behind_star;
    } else {
      return false;
    }
  }
  return pattern.substr(at).find_first_not_of('*') == std::string_view::npos;
}

size_t BytesOf(const query::Rows& rows) {
  size_t bytes = 0;
  for (const query::Row& row : rows.rows) {
    for (const query::Value& value : row) {
      const auto* text = std::get_if<std::string>(&value);
      bytes += sizeof value + (text == nullptr ? 0 : text->size());
    }
  }
  return bytes;
}

}  // namespace

void Queries::Ask(AskCall& call) {
  // Only the leader can write the audit entry.
  if (call.by.permit.has_policy() && !node_.Ready()) return call.reply(node_.NotLeading());
  std::vector<std::string> resources;
  std::string names;
  for (const auto& [name, served] : node_.Resources()) {
    if (served.service) continue;
    names += (names.empty() ? "" : ", ") + name;
    bool wanted = call.resources.empty();
    for (const std::string& pattern : call.resources) wanted = wanted || Matches(pattern, name);
    if (wanted) resources.push_back(name);
  }
  for (const std::string& pattern : call.resources) {
    bool found = false;
    for (const std::string& name : resources) found = found || Matches(pattern, name);
    if (found) continue;
    return call.reply(Refusal{
        InvalidArgument("resources '" + pattern + "': no such database; there " +
                        (names.empty() ? "are none: is an agent connected?" : "are " + names))});
  }
  std::string subject;
  for (const std::string& name : resources) {
    if (Status granted = call.by.permit.CheckRead(name); !granted.ok())
      return call.reply(Refusal{std::move(granted)});
    subject += (subject.empty() ? "" : ",") + name;
  }
  audit_.NoteQuery(call.by, std::move(subject), call.sql,
                   [this, call, resources](std::optional<Refusal> no, uint64_t) {
                     if (no) return call.reply(*std::move(no));
                     Run(call, resources);
                   });
}

void Queries::Run(const AskCall& call, const std::vector<std::string>& resources) {
  if (!call.consistent) {
    return AskAll(call, resources, nullptr, [call](Findings findings) {
      Answer(call, std::move(findings), Duration::zero());
    });
  }
  // The results count only if the commit barrier held. Either may be known first.
  struct Known {
    std::optional<Findings> findings;
    std::optional<Duration> held;
  };
  const auto known = std::make_shared<Known>();
  const auto answer = [call, known] {
    if (known->findings && known->held) Answer(call, *std::move(known->findings), *known->held);
  };
  barrier_.Add({.at_rest =
                    [this, call, resources, known, answer](const std::function<void()>& done) {
                      AskAll(call, resources, done, [known, answer](Findings findings) {
                        known->findings = std::move(findings);
                        answer();
                      });
                    },
                .over =
                    [call, known, answer](CommitBarrier::Over over) {
                      if (over.refusal) return call.reply(*std::move(over.refusal));
                      known->held = over.held;
                      answer();
                    },
                .resources = {resources.begin(), resources.end()}});
}

void Queries::AskAll(const AskCall& call, const std::vector<std::string>& resources,
                     const std::function<void()>& all_begun, std::function<void(Findings)> done) {
  const uint64_t round = questions_.Begin(std::move(done), call.limit + kAfterLimit);
  if (call.resources.empty() || !std::ranges::all_of(call.resources, IsResourceName)) {
    node_.NoteCatalogGap(&questions_.FindingsOf(round).unasked);
  }
  std::shared_ptr<WhenAllLetGo> all;
  if (all_begun) all = std::make_shared<WhenAllLetGo>(all_begun);
  for (const std::string& resource : resources) {
    UnaskedResource unasked{.resource = resource};
    AgentRegistry::Link* link = questions_.LinkTo(resource, &AgentHello::queries, &unasked);
    if (link == nullptr) {
      questions_.FindingsOf(round).unasked.push_back(std::move(unasked));
      continue;
    }
    const uint64_t request = questions_.Add({.round = round,
                                             .resource = resource,
                                             .agent = link->hello.agent_id,
                                             .note = {.rows = {}, .not_begun = all}});
    link->gathered.queries.push_back({.request = request,
                                      .resource = resource,
                                      .sql = call.sql,
                                      .limit = call.limit,
                                      .of_primary = call.consistent,
                                      .authorized = call.by.permit.has_policy()});
  }
  questions_.Wait(round);
}

void Queries::Take(link::QueryTold& told) {
  auto* question = questions_.Find(told.request);
  if (question == nullptr) return;  // Too late.
  question->note.not_begun.reset();
  if (told.begun) return;
  query::Rows& rows = question->note.rows;
  if (rows.columns.empty()) rows.columns = std::move(told.rows.columns);
  Findings& findings = questions_.FindingsOf(question->round);
  findings.rows += told.rows.rows.size();
  findings.bytes += BytesOf(told.rows);
  if (findings.rows > kRowsMax || findings.bytes > kBytesMax) {
    return questions_.Close(
        told.request, "the combined result exceeds " + std::to_string(kRowsMax) + " rows or " +
                          std::to_string(kBytesMax >> 20) +
                          " MiB: aggregate in the query, or select fewer databases");
  }
  std::move(told.rows.rows.begin(), told.rows.rows.end(), std::back_inserter(rows.rows));
  if (told.more) return;
  if (told.problem.empty() && rows.rows.size() != told.rows_in_all) {
    return questions_.Close(told.request, "part of its result was lost: retry");
  }
  if (told.problem.empty()) findings.answers.emplace(question->resource, std::move(rows));
  questions_.Close(told.request, told.problem);
}

void Queries::Answer(const AskCall& call, Findings findings, Duration held) {
  AskAnswer answer{.unasked = std::move(findings.unasked), .held = held};
  for (const auto& [name, rows] : findings.answers) answer.resources.push_back(name);
  Result<query::Rows> folded = call.fold.Fold(std::move(findings.answers));
  if (!folded.ok()) return call.reply(Refusal{folded.status()});
  answer.rows = *std::move(folded);
  call.reply(std::move(answer));
}

}  // namespace assent::coordinator

#include "ctl/health/doctor_command.h"

#include <set>

#include "base/visible.h"
#include "ctl/health/health_report.h"
#include "ctl/output/json_text.h"
#include "ctl/output/table.h"

namespace assent::ctl {
namespace {

// Whether a failed check reports the same fault, which then counts once.
bool RepeatsCheck(const health::Finding& finding, const v1::ExamineReply& reply,
                  const std::vector<NodeChecks>& nodes) {
  if (finding.kind == health::kNodeProblem) return true;
  if (finding.kind == health::kNodeDown) {
    return std::ranges::count(nodes, finding.subject, &NodeChecks::node) == 0 &&
           std::ranges::count(nodes, std::string(), &NodeChecks::node) > 0;
  }
  const bool catalog = finding.kind == health::kCatalogIncomplete;
  if (!catalog && finding.kind != health::kNoAgent && finding.kind != health::kResourceProblem)
    return false;
  const std::string name = catalog ? "*" : finding.subject;
  return std::ranges::any_of(reply.unasked(),
                             [&](const auto& one) { return one.resource() == name; }) ||
         std::ranges::any_of(reply.examinations(), [&](const auto& one) {
           return one.resource() == name && CountProblems(one.checks()) > 0;
         });
}

// Keeps the findings about these resources, and those that say why some may be missing.
void NarrowTo(const std::vector<std::string>& resources, Survey* survey) {
  survey->nodes.clear();
  std::erase_if(survey->report.findings, [&](const health::Finding& finding) {
    if (finding.kind.scope == health::Scope::kResource)
      return std::ranges::count(resources, finding.subject) == 0;
    return finding.kind != health::kNoLeader && finding.kind != health::kStateUnknown &&
           finding.kind != health::kOldVersion;
  });
}

// Only advice, because a cluster without a policy must keep its exit code.
void AdviseOnPolicy(Survey* survey) {
  constexpr uint32_t kFirstSetWithPolicy = 3;
  const std::string& mode = survey->status.policy_mode();
  if (survey->nodes.empty() || mode == "enforce" ||
      survey->status.readable_record_set() < kFirstSetWithPolicy)
    return;
  v1::Check& check = survey->nodes.front().checks.emplace_back();
  check.set_level(v1::Check::ADVICE);
  check.set_name("access policy");
  check.set_found(std::string(mode.empty() ? "none" : "report mode") +
                  ": every caller may do everything");
  check.set_remedy(mode.empty()
                       ? "apply one with `assentctl policy apply` (docs/operations/security.md)"
                       : "when `assentctl policy check` lists no denials, set mode = \"enforce\"");
}

size_t CountAll(const v1::ExamineReply& reply, const std::vector<NodeChecks>& nodes,
                const std::optional<health::Report>& report) {
  size_t problems = static_cast<size_t>(reply.unasked_size());
  for (const v1::Examination& one : reply.examinations()) problems += CountProblems(one.checks());
  for (const NodeChecks& node : nodes) problems += CountProblems(node.checks);
  if (!report) return problems;
  for (const health::Finding& finding : report->findings) {
    if (health::NeedsOperator(finding.kind.state) && !RepeatsCheck(finding, reply, nodes))
      ++problems;
  }
  return problems;
}

std::string LevelText(v1::Check::Level level) {
  switch (level) {
    case v1::Check::OK:
      return "ok";
    case v1::Check::ADVICE:
      return "advice";
    default:
      return "PROBLEM";
  }
}

std::string Heading(const v1::Examination& one) {
  if (one.resource().empty()) return "agent " + Visible(one.agent_id()) + " itself";
  return Visible(one.resource()) + (one.server().empty() ? "" : ", " + Visible(one.server())) +
         ", by agent " + Visible(one.agent_id());
}

// "" without checks.
template <typename Checks>
std::string ChecksText(const std::string& heading, const Checks& checks) {
  if (checks.empty()) return "";
  std::vector<Cells> rows;
  for (const v1::Check& check : checks) {
    rows.push_back({LevelText(check.level()), Visible(check.name()), Visible(check.found())});
    const std::string remedy = adapters::SplitRemedy(check.remedy()).text;
    if (!remedy.empty()) rows.push_back({"", "", "-> " + Visible(remedy)});
  }
  return heading + "\n" + Table(rows, "  ") + "\n";
}

// The SQL of all remedies, as a block that can be pasted with its comments. "" if there is none.
std::string RemedySql(const v1::Examination& examination) {
  std::set<std::string> seen;
  std::set<std::string> notes;
  std::string block;
  for (const v1::Check& check : examination.checks()) {
    for (const std::string& statement : adapters::SplitRemedy(check.remedy()).sql) {
      if (seen.insert(statement).second) block += Visible(statement) + ";\n";
      if (check.name() == "max_prepared_transactions") notes.insert("Then restart the server.");
      if (statement.starts_with("SET ") || statement.starts_with("ALTER SYSTEM")) {
        notes.insert(
            "On a managed service, change server settings in its parameter group instead.");
      }
      if (statement.find("CONNECTION ADMIN ON *.*") != std::string::npos) {
        notes.insert("Amazon RDS has no CONNECTION ADMIN: see the alternative above.");
      }
      if (statement.starts_with("SET GLOBAL")) {
        notes.insert("SET GLOBAL lasts until a restart: change the configuration file too.");
      }
    }
  }
  if (block.empty()) return "";
  for (const std::string& note : notes) block += "-- " + note + "\n";
  return "-- " + Visible(examination.resource()) +
         ": run this as an administrator, in its database if that exists\n" + block + "\n";
}

}  // namespace

std::string DoctorText(const v1::ExamineReply& reply, const std::vector<NodeChecks>& nodes,
                       const std::optional<health::Report>& report) {
  std::string text;
  for (const v1::Examination& one : reply.examinations()) {
    text += ChecksText(Heading(one), one.checks());
  }
  for (const v1::UnaskedResource& one : reply.unasked()) {
    text += (one.resource().empty() ? "agent " + Visible(one.agent_id()) + " itself"
                                    : Visible(one.resource())) +
            "\n  PROBLEM  not examined: " +
            (one.agent_id().empty() || one.resource().empty()
                 ? ""
                 : "agent " + Visible(one.agent_id()) + ": ") +
            Visible(one.reason()) + "\n\n";
  }
  for (const NodeChecks& node : nodes) text += ChecksText(HeadingOf(node), node.checks);
  const size_t findings = report ? report->findings.size() : 0;
  if (findings > 0) text += FindingsText(*report) + "\n";
  for (const v1::Examination& one : reply.examinations()) text += RemedySql(one);
  const size_t problems = CountAll(reply, nodes, report);
  if (problems > 0) return text + Plural(problems, "problem") + "\n";
  if (findings > 0) return text + Plural(findings, "warning") + "\n";
  return text + (text.empty() ? "there is no resource to examine\n" : "no problems\n");
}

std::string DoctorJson(const v1::ExamineReply& reply, const std::vector<NodeChecks>& nodes,
                       const std::optional<health::Report>& report) {
  Json examinations = Json::array();
  for (const v1::Examination& one : reply.examinations()) {
    examinations.push_back({{"resource", one.resource()},
                            {"agent_id", one.agent_id()},
                            {"server", one.server()},
                            {"checks", ChecksObject(one.checks())}});
  }
  Json object = {{"problems", CountAll(reply, nodes, report)},
                 {"examinations", std::move(examinations)},
                 {"nodes", NodesObject(nodes)},
                 {"unasked", UnaskedArray(reply.unasked())}};
  if (report) object["health"] = Json::parse(health::ToJson(*report));
  return Dump(object);
}

void DescribeDoctor(OptionSet& program, DoctorArguments& arguments) {
  program.AddCommand("doctor", "Test databases, agents and coordinators, and suggest fixes")
      .AddArgument("resource", &arguments.resources,
                   "Resources to test; by default all resources and the coordinators")
      .Optional();
}

int RunDoctor(const DoctorArguments& arguments, Connection& connection, const Io& io) {
  v1::ExamineRequest request;
  for (const std::string& name : arguments.resources) {
    if (Status named = CheckResource(name); !named.ok()) return io.Fail(named);
    request.add_resources(name);
  }
  if (!io.json) io.err << "testing the databases: up to 10 s\n" << std::flush;
  auto reply = connection.Examine(request);
  if (!reply.ok()) return io.Fail(reply.status());
  // After the examination, which updates what the agents report.
  auto survey = TakeSurvey(connection, std::chrono::seconds(2));
  if (!survey.ok()) return io.Fail(survey.status());
  if (!arguments.resources.empty()) NarrowTo(arguments.resources, &*survey);
  AdviseOnPolicy(&*survey);
  return PrintExamination(*reply, survey->nodes, io, survey->report);
}

int PrintExamination(const v1::ExamineReply& reply, const std::vector<NodeChecks>& nodes,
                     const Io& io, const std::optional<health::Report>& report) {
  io.out << (io.json ? DoctorJson(reply, nodes, report) : DoctorText(reply, nodes, report));
  return CountAll(reply, nodes, report) > 0 ? kExitNeedsOperator : kExitOk;
}

}  // namespace assent::ctl

// The health model, and how assentctl prints it.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <functional>

#include "base/health/assess.h"
#include "ctl/health/doctor_command.h"
#include "ctl/output/render.h"
#include "tests/support/paths.h"
#include "tests/support/process/process.h"
#include "tests/support/process/temp_dir.h"

namespace assent::health {
namespace {

using testing::ElementsAre;
using testing::HasSubstr;
using testing::Not;

constexpr uint64_t kHour = 3'600'000;
constexpr uint64_t kNow = 1'000 * kHour;

struct Sample : ClusterState {
  Sample() {
    groups.push_back({0, v1::GetStatusReply(), v1::ListMembersReply()});
    nodes.push_back({.node = "1", .address = "a:7400"});
    status().set_readable_record_set(2);
    status().set_clock_ms(kNow);
    status().add_agents()->add_resources("orders");
    status().add_resources()->set_name("orders");
    orders().set_agents(1);
    orders().set_generation(1);
    groups[0].members->add_members()->set_id(2);
    peer().set_address("b:7400");
    peer().set_peer_address("b:7401");
    peer().set_voter(true);
    peer().set_reachable(true);
  }
  v1::GetStatusReply& status() { return *groups[0].status; }
  v1::ResourceStatus& orders() { return *status().mutable_resources(0); }
  v1::Member& peer() { return *groups[0].members->mutable_members(0); }
  void Pause(uint64_t at_ms) {
    orders().set_paused_by("alice\x1b[2J");
    orders().set_paused_at_ms(at_ms);
  }
};

using Cases = std::vector<std::pair<std::string, std::function<void(Sample&)>>>;

void ExpectFindings(const Cases& cases, State state) {
  const std::string manual =
      test_support::ReadFile(tests::SourceDir() + "/docs/operations/health.md");
  for (const auto& [expected, change] : cases) {
    Sample sample;
    change(sample);
    const Report report = Assess(sample);
    std::string codes;
    for (const Finding& finding : report.findings) {
      const std::string code(finding.kind.code);
      codes += (codes.empty() ? "" : " ") + code;
      EXPECT_THAT(manual, HasSubstr("| `" + code + "` | " + StateName(finding.kind.state)));
    }
    EXPECT_EQ(codes, expected);
    EXPECT_EQ(report.state(), state) << expected;
  }
}

TEST(HealthModel, NormalOperationHasNoFindings) {
  const Cases cases = {{"", [](Sample& s) { s.status().set_last_backup_ms(0); }},
                       {"", [](Sample& s) { s.status().set_last_backup_ms(kNow - 25 * kHour); }},
                       {"", [](Sample& s) { s.status().set_last_backup_ms(kNow + kHour); }},
                       {"", [](Sample& s) { s.orders().set_oldest_pending_ms(299); }},
                       {"", [](Sample& s) { s.orders().set_oldest_undecided_ms(60'000); }}};
  ExpectFindings(cases, State::kOk);
}

TEST(HealthModel, Warnings) {
  const Cases cases = {
      {"old_version", [](Sample& s) { s.orders().set_generation(0); }},
      {"old_version", [](Sample& s) { s.status().clear_readable_record_set(); }},
      {"backup_old", [](Sample& s) { s.status().set_last_backup_ms(kNow - 26 * kHour); }},
      {"paused", [](Sample& s) { s.Pause(kNow - kHour + 1); }},
      {"paused_long", [](Sample& s) { s.Pause(kNow - kHour); }},
      {"agent_drained", [](Sample& s) { s.status().mutable_agents(0)->set_drained(true); }},
      {"agent_absent", [](Sample& s) { s.orders().add_absent_agents("second"); }},
      {"resource_failing", [](Sample& s) { s.orders().set_failing("CLIENT_ROLLBACK"); }},
      {"branch_slow", [](Sample& s) { s.orders().set_oldest_pending_ms(9'999); }},
      {"branch_undecided", [](Sample& s) { s.orders().set_oldest_undecided_ms(60'001); }},
      {"etcd_server_down", [](Sample& s) { s.nodes[0].log.add_servers(); }},
      {"log_error", [](Sample& s) { s.nodes[0].log.set_trouble("timeout"); }},
      {"node_advice",
       [](Sample& s) { s.nodes[0].checks.emplace_back().set_level(v1::Check::ADVICE); }},
      {"node_unchecked",
       [](Sample& s) {
         s.nodes.push_back({"", "b:7400"});
       }},
      {"learner_down", [](Sample& s) {
         s.peer().set_voter(false);
         s.peer().set_reachable(false);
       }}};
  ExpectFindings(cases, State::kWarning);
}

TEST(HealthModel, MissingInformationIsUnknown) {
  const Cases cases = {
      {"commits_unproven", [](Sample& s) { s.orders().set_loss("a failover"); }},
      {"history_unchecked", [](Sample& s) { s.orders().set_unchecked("no answer"); }},
      {"catalog_incomplete", [](Sample& s) { s.status().set_catalog_incomplete("restored"); }},
      {"members_unknown", [](Sample& s) { s.groups[0].members.reset(); }},
      {"members_unknown", [](Sample& s) { s.groups[0].members->set_node(3); }},
      {"state_unknown", [](Sample& s) { s.nodes[0].stalled = true; }}};
  ExpectFindings(cases, State::kUnknown);
}

TEST(HealthModel, Problems) {
  const Cases cases = {
      {"no_leader state_unknown", [](Sample& s) { s.groups[0].status.reset(); }},
      {"no_agent", [](Sample& s) { s.orders().set_agents(0); }},
      {"server_refused", [](Sample& s) { s.orders().add_refused(); }},
      {"commits_lost",
       [](Sample& s) {
         s.orders().set_loss("a restore");
         s.orders().set_loss_proven(true);
       }},
      {"resource_problem", [](Sample& s) { s.orders().add_troubles(); }},
      {"resource_problem",
       [](Sample& s) {
         s.orders().set_agents(0);
         s.orders().add_troubles();
       }},
      {"branch_stuck", [](Sample& s) { s.orders().set_oldest_pending_ms(10'000); }},
      {"heuristic_outcome", [](Sample& s) { s.status().set_heuristic_transactions(1); }},
      {"etcd_alarm", [](Sample& s) { s.nodes[0].log.add_alarms("CORRUPT"); }},
      {"node_problem",
       [](Sample& s) { s.nodes[0].checks.emplace_back().set_level(v1::Check::PROBLEM); }},
      {"node_down", [](Sample& s) {
         s.peer().set_reachable(false);
         s.nodes.push_back({"", "b:7400"});
       }}};
  ExpectFindings(cases, State::kProblem);
}

TEST(HealthModel, GroupsShareAFindingAndAddTheirCounts) {
  Sample sample;
  sample.orders().set_pending_branches(2);
  sample.orders().set_oldest_pending_ms(50'000);
  sample.groups.push_back({1, sample.groups[0].status, sample.groups[0].members});
  sample.orders().set_oldest_pending_ms(20'000);
  const Report report = Assess(sample);
  ASSERT_EQ(report.findings.size(), 1u);
  EXPECT_EQ(report.findings[0].age_ms, 50'000u);
  EXPECT_THAT(report.findings[0].groups, ElementsAre(0, 1));
  v1::GetStatusReply sum = sample.status();
  SumGroups(sample.groups, &sum);
  EXPECT_EQ(sum.resources(0).pending_branches(), 4u);
}

TEST(HealthOutput, OneGroupWithoutALeaderMakesTheCountsUnknown) {
  Sample sample;
  sample.groups.push_back({.group = 1});
  const ctl::Survey survey{
      .endpoint = "a:7400", .status = sample.status(), .by_leader = true, .report = Assess(sample)};
  EXPECT_THAT(ctl::StatusText(survey),
              AllOf(HasSubstr("transactions  unknown"), HasSubstr("(group 1)"),
                    Not(HasSubstr("0 unfinished"))));
  const auto printed = ctl::Json::parse(ctl::StatusJson(survey));
  EXPECT_EQ(printed["health"]["counts_known"], false);
  EXPECT_TRUE(printed["unfinished_transactions"].is_number());
}

TEST(HealthOutput, DoctorCountsEachFaultOnce) {
  Sample sample;
  sample.Pause(kNow);
  v1::ExamineReply reply;
  EXPECT_THAT(ctl::DoctorText(reply, {}, Assess(sample)),
              AllOf(testing::EndsWith("\n1 warning\n"), Not(HasSubstr("\x1b"))));
  sample.orders().set_agents(0);
  EXPECT_THAT(ctl::DoctorText(reply, {}, Assess(sample)), testing::EndsWith("\n1 problem\n"));
  reply.add_unasked()->set_resource("orders");
  EXPECT_THAT(ctl::DoctorText(reply, {}, Assess(sample)), testing::EndsWith("\n1 problem\n"));
}

}  // namespace
}  // namespace assent::health

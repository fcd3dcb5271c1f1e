#include "ctl/maintenance_command.h"

#include <algorithm>
#include <thread>

#include "base/visible.h"
#include "ctl/ctl.h"
#include "ctl/json_text.h"
#include "ctl/render.h"

namespace assent::ctl {
namespace {

using std::chrono::milliseconds;
using std::chrono::steady_clock;

// How often an agent is asked what it has left.
constexpr milliseconds kPoll{250};
// While somebody waits for it, and then for as long as he may take to stop it.
constexpr std::chrono::seconds kKeepWaiting{10};
constexpr std::chrono::minutes kKeepStopping{10};

int Done(const std::string& text, bool json, const Streams& streams) {
  streams.out << (json ? DoneJson() : text + "\n");
  return kExitOk;
}

Result<v1::DrainAgentReply> Ask(const QuietArguments& arguments, milliseconds keep,
                                Connection& connection) {
  v1::DrainAgentRequest request;
  request.set_agent_id(arguments.agent);
  request.set_keep_ms(static_cast<uint64_t>(keep.count()));
  request.set_reason(arguments.reason);
  return connection.DrainAgent(request);
}

int DrainAgent(const QuietArguments& arguments, bool json, Connection& connection,
               const Streams& streams) {
  const std::string who = "agent " + Visible(arguments.agent);
  if (arguments.cancel) {
    const auto cancelled = Ask(arguments, milliseconds(0), connection);
    if (!cancelled.ok()) return Fail(cancelled.status(), streams.err);
    return Done(who + " takes new work", json, streams);
  }
  const auto until = steady_clock::now() + arguments.wait;
  std::string told;
  while (true) {
    auto left = Ask(arguments, kKeepWaiting, connection);
    if (!left.ok()) return Fail(left.status(), streams.err);
    const uint64_t all = left->live_branches() + left->pending_branches();
    if (all == 0) break;
    const std::string text = std::to_string(left->live_branches()) +
                             " branches of live transactions and " +
                             std::to_string(left->pending_branches()) + " that are to end";
    if (steady_clock::now() >= until) {
      return Fail(Status(Code::kDeadlineExceeded,
                         who + " still has " + text +
                             ": wait longer with --wait-ms, or see "
                             "assentctl list. It takes new work again in some seconds"),
                  streams.err);
    }
    if (text != told) streams.err << who << " has " << text << "\n" << std::flush;
    told = text;
    std::this_thread::sleep_for(kPoll);
  }
  if (auto kept = Ask(arguments, kKeepStopping, connection); !kept.ok()) {
    return Fail(kept.status(), streams.err);
  }
  return Done(who +
                  " has nothing left to end: stop it within 10 minutes. A restart or --cancel ends "
                  "the drain",
              json, streams);
}

// Whether the others can decide while this one is away.
Status WhyNotStop(const v1::ListMembersReply& members, uint64_t node) {
  size_t voters = 0;
  size_t answer = 0;
  bool found = false;
  bool standby = false;
  for (const v1::Member& member : members.members()) {
    found = found || member.id() == node;
    standby = standby || (IsStandby(member) && member.id() != node);
    if (!member.voter()) continue;
    ++voters;
    if (member.id() != node && member.reachable()) ++answer;
  }
  if (!found) {
    return NotFound("there is no node " + std::to_string(node) +
                    " in the group: assentctl member list names them");
  }
  const size_t majority = voters / 2 + 1;
  if (standby || answer >= majority) return Ok();
  return FailedPrecondition("not safe: without node " + std::to_string(node) + " only " +
                            std::to_string(answer) + " of " + std::to_string(voters) +
                            " voters would answer, and " + std::to_string(majority) +
                            " are needed for every decision");
}

int DrainNode(const QuietArguments& arguments, bool json, Connection& connection,
              const Streams& streams) {
  auto members = connection.ListMembers();
  if (!members.ok()) return Fail(members.status(), streams.err);
  if (Status s = WhyNotStop(*members, arguments.node); !s.ok()) return Fail(s, streams.err);
  const uint32_t groups = std::max(members->groups(), 1u);
  for (uint32_t group = 0; group < groups; ++group) {
    if (groups > 1) {
      connection.Choose(group);
      members = connection.ListMembers();
      if (!members.ok()) return Fail(members.status(), streams.err);
      if (Status s = WhyNotStop(*members, arguments.node); !s.ok()) return Fail(s, streams.err);
    }
    if (members->leader() != arguments.node) continue;
    streams.err << "node " << arguments.node << " leads"
                << (groups > 1 ? " group " + std::to_string(group) : "")
                << ": handing the lead over\n"
                << std::flush;
    if (Status s = connection.TransferLeadership(0, arguments.wait, arguments.reason); !s.ok()) {
      return Fail(s, streams.err);
    }
  }
  return Done(
      "node " + std::to_string(arguments.node) +
          " does not lead, and the others can decide without it: stop it" +
          (groups > 1 ? " with SIGTERM, since it may get a lead again after some seconds" : ""),
      json, streams);
}

}  // namespace

void DescribeQuiet(OptionSet& program, QuietArguments& arguments) {
  auto add_reason = [&arguments](OptionSet& command) {
    command.Add("reason", &arguments.reason, "Why, for the record and for whoever has to wait");
  };
  OptionSet& pause =
      program.AddCommand("pause", "Keep new transactions from a resource; those under way go on");
  pause.AddArgument("resource", &arguments.resource, "The resource");
  add_reason(pause);
  OptionSet& resume = program.AddCommand("resume", "Let a paused resource have new work again");
  resume.AddArgument("resource", &arguments.resource, "The resource");
  add_reason(resume);
  OptionSet& drain = program.AddCommand("drain", "Wait until a program can be stopped safely");
  OptionSet& agent = drain.AddCommand(
      "agent", "Keep new work from an agent, and wait until it has nothing left to end");
  agent.AddArgument("agent_id", &arguments.agent, "The agent");
  agent.Add("cancel", &arguments.cancel, "End the drain without a restart of the agent");
  OptionSet& node = drain.AddCommand(
      "node", "Hand the lead over if this node has it, and say whether the others are enough");
  node.AddArgument("id", &arguments.node, "Its node_id").Between(1, 1'000'000);
  for (OptionSet* command : {&agent, &node}) {
    command->Add("wait_ms", &arguments.wait, "How long live transactions may take to end")
        .Between(1, 600'000);
    add_reason(*command);
  }
}

bool IsQuiet(std::string_view command) {
  return command == "pause" || command == "resume" || command.starts_with("drain ");
}

int RunQuiet(std::string_view command, const QuietArguments& arguments, bool json,
             Connection& connection, const Streams& streams) {
  if (command == "drain agent") return DrainAgent(arguments, json, connection, streams);
  if (command == "drain node") return DrainNode(arguments, json, connection, streams);
  const std::string& name = arguments.resource;
  if (Status named = CheckResource(name); !named.ok()) return Fail(named, streams.err);
  const bool pause = command == "pause";
  const Status done =
      pause ? connection.Pause(name, arguments.reason) : connection.Resume(name, arguments.reason);
  if (!done.ok()) return Fail(done, streams.err);
  return Done(
      name + (pause ? " is paused: new transactions wait. assentctl resume " + name + " ends it"
                    : " takes new work"),
      json, streams);
}

}  // namespace assent::ctl

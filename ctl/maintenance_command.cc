#include "ctl/maintenance_command.h"

#include <algorithm>
#include <thread>

#include "base/visible.h"
#include "ctl/render.h"

namespace assent::ctl {
namespace {

using std::chrono::milliseconds;
using std::chrono::steady_clock;

// How often an agent is asked what it has left.
constexpr milliseconds kPoll{250};
// How long the drain lasts: between polls, and afterwards for the operator to stop the agent.
constexpr std::chrono::seconds kKeepWaiting{10};
constexpr std::chrono::minutes kKeepStopping{10};

Result<v1::DrainAgentReply> RequestDrain(const MaintenanceArguments& arguments, milliseconds keep,
                                         Connection& connection) {
  v1::DrainAgentRequest request;
  request.set_agent_id(arguments.agent);
  request.set_keep_ms(static_cast<uint64_t>(keep.count()));
  request.set_reason(arguments.reason);
  return connection.DrainAgent(request);
}

int DrainAgent(const MaintenanceArguments& arguments, Connection& connection, const Io& io) {
  const std::string name = "agent " + Visible(arguments.agent);
  if (arguments.cancel) {
    const auto cancelled = RequestDrain(arguments, milliseconds(0), connection);
    if (!cancelled.ok()) return io.Fail(cancelled.status());
    return io.Done(name + " takes new work");
  }
  const auto until = steady_clock::now() + arguments.wait;
  std::string printed;
  while (true) {
    auto left = RequestDrain(arguments, kKeepWaiting, connection);
    if (!left.ok()) return io.Fail(left.status());
    const uint64_t all = left->live_branches() + left->pending_branches();
    if (all == 0) break;
    const std::string text = std::to_string(left->live_branches()) +
                             " branches of live transactions and " +
                             std::to_string(left->pending_branches()) + " that are to end";
    if (steady_clock::now() >= until) {
      return io.Fail(DeadlineExceeded(name + " still has " + text +
                                      ": wait longer with --wait-ms, or see "
                                      "assentctl list. It takes new work again in some seconds"));
    }
    if (text != printed) io.err << name << " has " << text << "\n" << std::flush;
    printed = text;
    std::this_thread::sleep_for(kPoll);
  }
  if (auto kept = RequestDrain(arguments, kKeepStopping, connection); !kept.ok()) {
    return io.Fail(kept.status());
  }
  return io.Done(name +
                 " has nothing left to end: stop it within 10 minutes. A restart or --cancel ends "
                 "the drain");
}

// Whether the others can decide while this one is away.
Status CheckQuorumWithout(const v1::ListMembersReply& members, uint64_t node) {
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

int DrainNode(const MaintenanceArguments& arguments, Connection& connection, const Io& io) {
  auto members = connection.ListMembers();
  if (!members.ok()) return io.Fail(members.status());
  if (Status s = CheckQuorumWithout(*members, arguments.node); !s.ok()) return io.Fail(s);
  const uint32_t groups = std::max(members->groups(), 1u);
  for (uint32_t group = 0; group < groups; ++group) {
    if (groups > 1) {
      connection.Choose(group);
      members = connection.ListMembers();
      if (!members.ok()) return io.Fail(members.status());
      if (Status s = CheckQuorumWithout(*members, arguments.node); !s.ok()) return io.Fail(s);
    }
    if (members->leader() != arguments.node) continue;
    io.err << "node " << arguments.node << " leads"
           << (groups > 1 ? " group " + std::to_string(group) : "") << ": handing the lead over\n"
           << std::flush;
    if (Status s = connection.TransferLeadership(0, arguments.wait, arguments.reason); !s.ok()) {
      return io.Fail(s);
    }
  }
  return io.Done(
      "node " + std::to_string(arguments.node) +
      " does not lead, and the others can decide without it: stop it" +
      (groups > 1 ? " with SIGTERM, since it may get a lead again after some seconds" : ""));
}

}  // namespace

void DescribeMaintenance(OptionSet& program, MaintenanceArguments& arguments) {
  OptionSet& pause =
      program.AddCommand("pause", "Keep new transactions from a resource; those under way go on");
  pause.AddArgument("resource", &arguments.resource, "The resource");
  pause.Add("reason", &arguments.reason, "Reason to record in the audit log and show to clients");
  OptionSet& resume = program.AddCommand("resume", "Let a paused resource have new work again");
  resume.AddArgument("resource", &arguments.resource, "The resource");
  AddReason(resume, &arguments.reason);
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
    AddReason(*command, &arguments.reason);
  }
}

bool IsMaintenance(std::string_view command) {
  return command == "pause" || command == "resume" || command.starts_with("drain ");
}

int RunMaintenance(std::string_view command, const MaintenanceArguments& arguments,
                   Connection& connection, const Io& io) {
  if (command == "drain agent") return DrainAgent(arguments, connection, io);
  if (command == "drain node") return DrainNode(arguments, connection, io);
  const std::string& name = arguments.resource;
  if (Status named = CheckResource(name); !named.ok()) return io.Fail(named);
  const bool pause = command == "pause";
  const Status done =
      pause ? connection.Pause(name, arguments.reason) : connection.Resume(name, arguments.reason);
  if (!done.ok()) return io.Fail(done);
  return io.Done(name +
                 (pause ? " is paused: new transactions wait. assentctl resume " + name + " ends it"
                        : " takes new work"));
}

}  // namespace assent::ctl

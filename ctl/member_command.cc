#include "ctl/member_command.h"

#include "ctl/render.h"

namespace assent::ctl {
namespace {

constexpr uint64_t kIdMax = 1'000'000;

int DoList(Connection& connection, const Io& io) {
  auto members = connection.ListMembers();
  if (!members.ok()) return io.Fail(members.status());
  const std::vector<GroupLine> groups = AskGroups(connection, members->groups());
  io.out << (io.json ? MembersJson(*members, groups) : MembersText(*members) + GroupsText(groups));
  if (members->node() != members->leader()) return kExitNeedsOperator;  // Nobody leads.
  for (const v1::Member& member : members->members()) {
    if (!member.reachable()) return kExitNeedsOperator;
  }
  return kExitOk;
}

}  // namespace

void DescribeMember(OptionSet& program, MemberArguments& arguments) {
  OptionSet& member = program.AddCommand("member", "The group of coordinators");

  member.AddCommand("list", "Who belongs to the group, who leads, and how far each is");

  OptionSet& add = member.AddCommand(
      "add", "Add a learner: it gets the log, and has no vote before it is promoted");
  add.AddArgument("id", &arguments.id, "Its node_id; never one that was used before")
      .Between(1, kIdMax);
  add.AddArgument("peer_address", &arguments.peer_address,
                  "Where the other nodes reach it, host:port (its peer_listen)");
  add.AddArgument("address", &arguments.address,
                  "Where clients and agents reach it, host:port (its listen)");
  AddReason(add, &arguments.reason);
  OptionSet& promote = member.AddCommand("promote", "Make a learner that has caught up a voter");
  promote.AddArgument("id", &arguments.id, "The learner").Between(1, kIdMax);
  AddReason(promote, &arguments.reason);
  OptionSet& remove = member.AddCommand("remove", "Remove a member for good, dead or alive");
  remove.AddArgument("id", &arguments.id, "The member").Between(1, kIdMax);
  remove.Add("force", &arguments.force,
             "Also where fewer voters than a majority would be left that answer: then nothing is "
             "decided until one comes back");
  AddReason(remove, &arguments.reason);
  OptionSet& transfer =
      member.AddCommand("transfer", "Hand the lead over, once live transactions have ended");
  transfer
      .AddArgument("id", &arguments.id,
                   "The voter that shall lead; without it, whoever is furthest")
      .Between(1, kIdMax)
      .Optional();
  transfer
      .Add("drain_ms", &arguments.drain,
           "How long live transactions may take to end; the rest aborts")
      .Between(1, 600'000);
  transfer.Add("if_leading", &arguments.if_leading,
               "Ask the first endpoint alone, and do nothing if that node does not lead: for "
               "whoever is about to stop it");
  AddReason(transfer, &arguments.reason);
}

int RunMember(std::string_view command, const MemberArguments& arguments, Connection& connection,
              const Io& io) {
  if (command == "member list") return DoList(connection, io);
  const std::string name = "member " + std::to_string(arguments.id);
  Status done;
  std::string line;
  if (command == "member add") {
    v1::AddMemberRequest request;
    request.set_id(arguments.id);
    request.set_peer_address(arguments.peer_address);
    request.set_address(arguments.address);
    request.set_reason(arguments.reason);
    done = connection.AddMember(request);
    line = name + " is a learner now: start it, then promote it once it has caught up";
  } else if (command == "member promote") {
    done = connection.PromoteMember(arguments.id, arguments.reason);
    line = name + " is a voter now";
  } else if (command == "member remove") {
    done = connection.RemoveMember(arguments.id, arguments.force, arguments.reason);
    line = name + " is no member any more: stop it, and never use its id again";
  } else if (arguments.if_leading) {
    auto led = connection.TransferIfLeading(arguments.id, arguments.drain, arguments.reason);
    done = led.status();
    line =
        done.ok() && *led ? "the lead was handed over" : "it does not lead: nothing to hand over";
  } else {
    done = connection.TransferLeadership(arguments.id, arguments.drain, arguments.reason);
    line = arguments.id == 0 ? "the lead was handed over" : name + " was handed the lead";
  }
  return done.ok() ? io.Done(line) : io.Fail(done);
}

}  // namespace assent::ctl

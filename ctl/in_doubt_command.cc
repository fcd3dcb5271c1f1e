#include "ctl/in_doubt_command.h"

#include <algorithm>
#include <cctype>

#include "base/ids.h"
#include "ctl/ctl.h"
#include "ctl/hand_sql.h"
#include "ctl/render.h"
#include "ctl/render_in_doubt.h"
#include "ctl/resolve_command.h"

namespace assent::ctl {
namespace {

bool WantsPerson(const v1::ListInDoubtReply& reply) {
  for (const v1::InDoubtTransaction& one : reply.transactions()) {
    if (one.transaction().state() == v1::STATE_HEURISTIC) return true;
    const bool aborted = one.transaction().outcome() == v1::OUTCOME_ABORTED;
    if ((aborted || one.has_advice()) && HasPreparedBranch(one)) return true;
  }
  return !reply.unasked().empty();
}

int DoList(const InDoubtArguments& arguments, bool json, Connection& connection,
           const Streams& streams) {
  v1::ListInDoubtRequest request;
  Result<uint64_t> age = ParseAge(arguments.older_than);
  if (!age.ok()) return Fail(age.status(), streams.err);
  if (!arguments.after.empty()) {
    if (Status s = CheckGtrid(arguments.after); !s.ok()) return Fail(s, streams.err);
  }
  request.set_older_than_ms(*age);
  request.set_resource(arguments.resource);
  request.set_label(arguments.label);
  request.set_limit(arguments.limit);
  request.set_after(arguments.after);
  request.set_inspect(true);
  auto reply = connection.ListInDoubt(request);
  if (!reply.ok()) return Fail(reply.status(), streams.err);
  streams.out << (json ? InDoubtJson(*reply) : InDoubtText(*reply));
  return WantsPerson(*reply) ? kExitNeedsOperator : kExitOk;
}

int DoShow(const InDoubtArguments& arguments, bool json, Connection& connection,
           const Streams& streams) {
  if (Status s = CheckGtrid(arguments.gtrid); !s.ok()) return Fail(s, streams.err);
  v1::ListInDoubtRequest request;
  request.set_gtrid(arguments.gtrid);
  request.set_inspect(true);
  auto reply = connection.ListInDoubt(request);
  if (!reply.ok()) return Fail(reply.status(), streams.err);
  streams.out << (json ? InDoubtJson(*reply) : InDoubtDetails(*reply));
  return WantsPerson(*reply) ? kExitNeedsOperator : kExitOk;
}

int DoOrphans(const InDoubtArguments& arguments, bool json, Connection& connection,
              const Streams& streams) {
  if (!arguments.orphan.empty()) {
    Result<Gid> gid = ParseGid(arguments.orphan);
    if (!gid.ok()) {
      return Fail(InvalidArgument(gid.status().message() + "; copy it from `assentctl orphans`"),
                  streams.err);
    }
    v1::ResolveRequest request;
    request.set_gid(arguments.orphan);
    request.set_known_outcome(arguments.known_outcome);
    return Resolve(request, ToString(gid->gtrid), {arguments.yes, arguments.reason}, json,
                   connection, streams);
  }
  auto reply = connection.ListOrphans();
  if (!reply.ok()) return Fail(reply.status(), streams.err);
  streams.out << (json ? OrphansJson(*reply) : OrphansText(*reply));
  return reply->orphans().empty() && reply->unasked().empty() ? kExitOk : kExitNeedsOperator;
}

}  // namespace

int RunShow(const std::string& gtrid, bool json, Connection& connection, const Streams& streams) {
  if (Status s = CheckGtrid(gtrid); !s.ok()) return Fail(s, streams.err);
  auto transaction = connection.Get(gtrid);
  if (!transaction.ok()) return Fail(transaction.status(), streams.err);
  bool needs_operator = transaction->state() == v1::STATE_HEURISTIC;
  v1::InDoubtTransaction inspected;
  if (DecisionIsLost(*transaction) ||
      std::ranges::count(transaction->branches(), v1::BRANCH_STATE_HAZARD, &v1::Branch::state) >
          0) {
    v1::ListInDoubtRequest request;
    request.set_gtrid(gtrid);
    request.set_inspect(true);
    const auto reply = connection.ListInDoubt(request);
    if (!reply.ok() && reply.status().code() != Code::kUnimplemented) {
      return Fail(reply.status(), streams.err);
    }
    if (reply.ok() && !reply->transactions().empty() && reply->transactions(0).has_advice()) {
      inspected = reply->transactions(0);
      *transaction = inspected.transaction();
      needs_operator = WantsPerson(*reply);
    }
  }
  const v1::Advice& advice = inspected.advice();
  streams.out << (json ? TransactionJson(*transaction, advice)
                       : TransactionText(*transaction, advice));
  if (!json && DecisionIsLost(*transaction) && HasPreparedBranch(inspected)) {
    streams.out << "Next: " << NextStep(advice, gtrid) << "\n";
  }
  return needs_operator ? kExitNeedsOperator : kExitOk;
}

Result<uint64_t> ParseAge(const std::string& text) {
  const Status wrong = InvalidArgument("--older-than '" + text +
                                       "' is no time: give one such as 90s, 10m, 1h30m or 2d");
  constexpr uint64_t kMost = 1'000'000;  // Of each unit.
  uint64_t all = 0;
  size_t at = 0;
  while (at < text.size()) {
    uint64_t number = 0;
    const size_t digits = at;
    for (; at < text.size() && std::isdigit(static_cast<unsigned char>(text[at])) != 0; ++at) {
      number = number * 10 + static_cast<uint64_t>(text[at] - '0');
      if (number > kMost) return wrong;
    }
    if (at == digits || at == text.size()) return wrong;
    switch (text[at++]) {
      case 's':
        all += number * 1'000;
        break;
      case 'm':
        all += number * 60'000;
        break;
      case 'h':
        all += number * 3'600'000;
        break;
      case 'd':
        all += number * 86'400'000;
        break;
      default:
        return wrong;
    }
  }
  if (text.empty()) return wrong;
  return all;
}

void DescribeInDoubt(OptionSet& program, InDoubtArguments& arguments) {
  OptionSet& in_doubt = program.AddCommand(
      "in-doubt", "What is decided and has not ended: its locks, and who waits for them");
  OptionSet& list = in_doubt.AddCommand("list", "All of it, oldest first");
  list.Add("resource", &arguments.resource, "Only with an unfinished branch there");
  list.Add("older_than", &arguments.older_than, "Only what was decided so long ago: 90s, 10m, 2d");
  list.Add("label", &arguments.label, "Only with this label");
  list.Add("limit", &arguments.limit, "Transactions on a page").Between(1, 1'000);
  list.Add("after", &arguments.after, "The page behind this transaction");
  in_doubt.AddCommand("show", "One transaction: its locks, and each session that waits for them")
      .AddArgument("gtrid", &arguments.gtrid, "The transaction");

  OptionSet& orphans = program.AddCommand(
      "orphans", "Prepared branches of this cluster that nobody will end by himself");
  orphans.Add("rollback", &arguments.orphan, "Roll this branch back; its gid, as listed");
  orphans.Add("known_outcome", &arguments.known_outcome, kKnownOutcomeHelp);
  orphans.Add("yes", &arguments.yes, "Don't ask; needs --reason");
  orphans.Add("reason", &arguments.reason, "Why, for the record");
}

bool IsInDoubt(std::string_view command) {
  return command.starts_with("in-doubt ") || command == "orphans";
}

int RunInDoubt(std::string_view command, const InDoubtArguments& arguments, bool json,
               Connection& connection, const Streams& streams) {
  if (command == "in-doubt list") return DoList(arguments, json, connection, streams);
  if (command == "in-doubt show") return DoShow(arguments, json, connection, streams);
  return DoOrphans(arguments, json, connection, streams);
}

}  // namespace assent::ctl

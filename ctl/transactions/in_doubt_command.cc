#include "ctl/transactions/in_doubt_command.h"

#include <algorithm>
#include <cctype>

#include "base/ids.h"
#include "ctl/output/manual_sql.h"
#include "ctl/output/render.h"
#include "ctl/output/render_in_doubt.h"
#include "ctl/transactions/resolve_command.h"

namespace assent::ctl {
namespace {

bool NeedsOperator(const v1::ListInDoubtReply& reply) {
  for (const v1::InDoubtTransaction& one : reply.transactions()) {
    if (one.transaction().state() == v1::STATE_HEURISTIC) return true;
    const bool aborted = one.transaction().outcome() == v1::OUTCOME_ABORTED;
    if ((aborted || one.has_advice()) && HasPreparedBranch(one)) return true;
  }
  return !reply.unasked().empty();
}

int DoList(const InDoubtArguments& arguments, Connection& connection, const Io& io) {
  v1::ListInDoubtRequest request;
  Result<uint64_t> age = ParseAge(arguments.older_than);
  if (!age.ok()) return io.Fail(age.status());
  if (!arguments.after.empty()) {
    if (Status s = CheckGtrid(arguments.after); !s.ok()) return io.Fail(s);
  }
  request.set_older_than_ms(*age);
  request.set_resource(arguments.resource);
  request.set_label(arguments.label);
  request.set_limit(arguments.limit);
  request.set_after(arguments.after);
  request.set_inspect(true);
  auto reply = connection.ListInDoubt(request);
  if (!reply.ok()) return io.Fail(reply.status());
  io.out << (io.json ? InDoubtJson(*reply) : InDoubtText(*reply));
  return NeedsOperator(*reply) ? kExitNeedsOperator : kExitOk;
}

int DoShow(const InDoubtArguments& arguments, Connection& connection, const Io& io) {
  if (Status s = CheckGtrid(arguments.gtrid); !s.ok()) return io.Fail(s);
  v1::ListInDoubtRequest request;
  request.set_gtrid(arguments.gtrid);
  request.set_inspect(true);
  auto reply = connection.ListInDoubt(request);
  if (!reply.ok()) return io.Fail(reply.status());
  io.out << (io.json ? InDoubtJson(*reply) : InDoubtDetails(*reply));
  return NeedsOperator(*reply) ? kExitNeedsOperator : kExitOk;
}

int DoOrphans(const InDoubtArguments& arguments, Connection& connection, const Io& io) {
  if (!arguments.orphan.empty()) {
    Result<Gid> gid = ParseGid(arguments.orphan);
    if (!gid.ok()) {
      return io.Fail(
          InvalidArgument(gid.status().message() + "; copy it from `assentctl orphans`"));
    }
    v1::ResolveRequest request;
    request.set_gid(arguments.orphan);
    request.set_known_outcome(arguments.known_outcome);
    return Resolve(request, ToString(gid->gtrid), {arguments.yes, arguments.reason}, connection,
                   io);
  }
  auto reply = connection.ListOrphans();
  if (!reply.ok()) return io.Fail(reply.status());
  io.out << (io.json ? OrphansJson(*reply) : OrphansText(*reply));
  return reply->orphans().empty() && reply->unasked().empty() ? kExitOk : kExitNeedsOperator;
}

}  // namespace

int RunShow(const std::string& gtrid, Connection& connection, const Io& io) {
  auto transaction = connection.Get(gtrid);
  if (!transaction.ok()) return io.Fail(transaction.status());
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
      return io.Fail(reply.status());
    }
    if (reply.ok() && !reply->transactions().empty() && reply->transactions(0).has_advice()) {
      inspected = reply->transactions(0);
      *transaction = inspected.transaction();
      needs_operator = NeedsOperator(*reply);
    }
  }
  const v1::Advice& advice = inspected.advice();
  io.out << (io.json ? TransactionJson(*transaction, advice)
                     : TransactionText(*transaction, advice));
  if (!io.json && DecisionIsLost(*transaction) && HasPreparedBranch(inspected)) {
    io.out << "Next: " << NextStep(advice, gtrid) << "\n";
  }
  return needs_operator ? kExitNeedsOperator : kExitOk;
}

Result<uint64_t> ParseAge(const std::string& text) {
  const Status wrong =
      InvalidArgument("--older-than '" + text +
                      "' is not a valid duration: use a value such as 90s, 10m, 1h30m or 2d");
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
      "in-doubt", "Inspect in-doubt transactions, their locks and the sessions they block");
  OptionSet& list = in_doubt.AddCommand("list", "List in-doubt transactions, oldest first");
  list.Add("resource", &arguments.resource,
           "Only transactions with an unfinished branch on this resource");
  list.Add("older_than", &arguments.older_than, "Minimum time since the decision: 90s, 10m, 2d");
  list.Add("label", &arguments.label, "Only transactions with this label");
  list.Add("limit", &arguments.limit, "Transactions per page").Between(1, 1'000);
  list.Add("after", &arguments.after, "Start the page after this gtrid");
  in_doubt.AddCommand("show", "Show a transaction's locks and the sessions they block")
      .AddArgument("gtrid", &arguments.gtrid, "Global transaction ID");

  OptionSet& orphans = program.AddCommand(
      "orphans", "List this cluster's prepared branches that need manual resolution");
  orphans.Add("rollback", &arguments.orphan, "Roll back the branch with this gid");
  orphans.Add("known_outcome", &arguments.known_outcome, kKnownOutcomeHelp);
  orphans.Add("yes", &arguments.yes, "Skip the confirmation prompt; requires --reason");
  AddReason(orphans, &arguments.reason);
}

bool IsInDoubt(std::string_view command) {
  return command.starts_with("in-doubt ") || command == "orphans";
}

int RunInDoubt(std::string_view command, const InDoubtArguments& arguments, Connection& connection,
               const Io& io) {
  if (command == "in-doubt list") return DoList(arguments, connection, io);
  if (command == "in-doubt show") return DoShow(arguments, connection, io);
  return DoOrphans(arguments, connection, io);
}

}  // namespace assent::ctl

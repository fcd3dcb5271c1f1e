#include "ctl/transactions/transaction_command.h"

#include <cctype>
#include "ctl/output/json_text.h"
#include "ctl/output/render.h"
#include "ctl/output/render_timing.h"
#include "ctl/transactions/in_doubt_command.h"

namespace assent::ctl {

namespace {

// "heuristic", "HEURISTIC" -> STATE_HEURISTIC.
Result<v1::State> ParseState(const std::string& text) {
  std::string name = "STATE_";
  for (char c : text) name += static_cast<char>(std::toupper(static_cast<unsigned char>(c)));
  v1::State state;
  if (v1::State_Parse(name, &state) && state != v1::STATE_UNSPECIFIED) return state;
  return InvalidArgument("--state '" + text +
                         "' is not a valid state; use one of active, preparing, proposed, "
                         "committed, aborted, ended, heuristic, expired");
}

int DoList(const TransactionArguments& arguments, Connection& connection, const Io& io) {
  std::vector<v1::State> states;
  for (const std::string& text : arguments.states) {
    Result<v1::State> state = ParseState(text);
    if (!state.ok()) return io.Fail(state.status());
    states.push_back(*state);
  }
  auto list = connection.List(states, arguments.limit);
  if (!list.ok()) return io.Fail(list.status());
  io.out << (io.json ? ListJson(*list) : ListText(*list));
  return kExitOk;
}

int DoForget(const TransactionArguments& arguments, Connection& connection, const Io& io) {
  const Status status = connection.Forget(arguments.gtrid, arguments.force, arguments.reason);
  if (!status.ok()) return io.Fail(status);
  io.out << (io.json ? Dump({{"forgotten", arguments.gtrid}})
                     : "forgotten " + arguments.gtrid + "\n");
  return kExitOk;
}

int DoRollback(const TransactionArguments& arguments, Connection& connection, const Io& io) {
  auto ended = connection.Rollback(arguments.gtrid, arguments.reason);
  if (!ended.ok()) return io.Fail(ended.status());
  const v1::Outcome outcome = ended->outcome();
  if (io.json) io.out << Dump({{"gtrid", arguments.gtrid}, {"outcome", Name(outcome)}});
  if (outcome == v1::OUTCOME_ABORTED) {
    if (!io.json) io.out << "rolled back " << arguments.gtrid << "\n";
    return kExitOk;
  }
  const std::string why = outcome == v1::OUTCOME_UNKNOWN
                              ? " is being decided: retry, or see `assentctl show`"
                              : " was not rolled back: its outcome is " + Name(outcome);
  return io.Fail(FailedPrecondition("transaction " + arguments.gtrid + why));
}

int ListPast(bool slow, uint32_t limit, Connection& connection, const Io& io) {
  auto past = connection.ListPast(limit);
  if (!past.ok()) return io.Fail(past.status());
  v1::ListReply shown;
  *shown.mutable_transactions() = slow ? past->slowest() : past->aborted();
  io.out << (io.json ? ListJson(shown) : slow ? SlowText(shown) : AbortedText(shown));
  return kExitOk;
}

}  // namespace

void DescribeTransactions(OptionSet& program, TransactionArguments& arguments) {
  OptionSet& list =
      program.AddCommand("list", "List live and unfinished transactions, oldest first");
  list.Add("state", &arguments.states,
           "Filter by state: active, preparing, proposed, committed, aborted, ended, heuristic, "
           "expired");
  list.Add("limit", &arguments.limit, "Maximum number of results").Between(1, 1'000'000);
  program.AddCommand("show", "Show a transaction and the SQL to resolve its branches manually")
      .AddArgument("gtrid", &arguments.gtrid, "Global transaction ID");
  for (const auto& [name, help] :
       {std::pair("slow", "List the slowest commits of the last hour, with their phase timings"),
        std::pair("aborted", "List recently aborted transactions and their causes")}) {
    program.AddCommand(name, help)
        .Add("limit", &arguments.past_limit, "Maximum number of results")
        .Between(1, 1'000);
  }
  OptionSet& forget =
      program.AddCommand("forget", "Forget a heuristic transaction after manual resolution");
  forget.AddArgument("gtrid", &arguments.gtrid, "Global transaction ID");
  forget.Add("force", &arguments.force,
             "Forget it even if a branch is still prepared; that branch keeps its locks and is no "
             "longer tracked");
  AddReason(forget, &arguments.reason);
  OptionSet& rollback = program.AddCommand(
      "rollback", "Abort a live transaction that is not yet decided; its client receives ABORTED");
  rollback.AddArgument("gtrid", &arguments.gtrid, "Global transaction ID");
  AddReason(rollback, &arguments.reason);
}

int RunTransaction(std::string_view command, const TransactionArguments& arguments,
                   Connection& connection, const Io& io) {
  if (command == "list") return DoList(arguments, connection, io);
  if (command == "slow" || command == "aborted") {
    return ListPast(command == "slow", arguments.past_limit, connection, io);
  }
  if (Status valid = CheckGtrid(arguments.gtrid); !valid.ok()) return io.Fail(valid);
  if (command == "show") return RunShow(arguments.gtrid, connection, io);
  if (command == "forget") return DoForget(arguments, connection, io);
  return DoRollback(arguments, connection, io);
}

}  // namespace assent::ctl

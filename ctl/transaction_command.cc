#include "ctl/transaction_command.h"

#include "ctl/ctl.h"
#include "ctl/render.h"
#include "ctl/render_timing.h"

namespace assent::ctl {

void DescribePast(OptionSet& program, PastArguments& arguments) {
  for (const auto& [name, what] :
       {std::pair("slow", "The slowest commits of the last hour, and where their time went"),
        std::pair("aborted", "The last aborted transactions, and why")}) {
    program.AddCommand(name, what)
        .Add("limit", &arguments.limit, "At most so many")
        .Between(1, 1'000);
  }
}

int RunPast(std::string_view command, const PastArguments& arguments, bool json,
            Connection& connection, std::ostream& out, std::ostream& err) {
  auto past = connection.ListPast(arguments.limit);
  if (!past.ok()) return Fail(past.status(), err);
  const bool slow = command == "slow";
  v1::ListReply shown;
  *shown.mutable_transactions() = slow ? past->slowest() : past->aborted();
  out << (json ? ListJson(shown) : slow ? SlowText(shown) : AbortedText(shown));
  return kExitOk;
}

}  // namespace assent::ctl

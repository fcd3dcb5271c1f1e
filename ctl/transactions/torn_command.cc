#include "ctl/transactions/torn_command.h"

#include "base/visible.h"
#include "ctl/output/json_text.h"
#include "ctl/output/table.h"

namespace assent::ctl {
namespace {

const char* TornName(v1::TornTransaction::Kind kind) {
  if (kind == v1::TornTransaction::LOST) return "lost";
  if (kind == v1::TornTransaction::RECOMMITTED) return "recommitted";
  return kind == v1::TornTransaction::IN_PERIOD ? "in_period" : "unproven";
}

}  // namespace

// Prints each page as it arrives, because a restore can affect millions of transactions.
int ListTorn(const std::string& resource, Connection& connection, const Io& io) {
  constexpr char kJsonStart[] = "{\"transactions\": [";
  uint64_t count = 0;
  std::string cause;
  bool expired = false;
  const Status status = connection.ListTorn(resource, [&](const v1::ListTornReply& page) {
    if (!page.cause().empty()) cause = page.cause();
    expired = expired || page.expired();
    for (const v1::TornTransaction& one : page.transactions()) {
      if (io.json) {
        io.out << (count == 0 ? kJsonStart : ",") << "\n  "
               << Json{{"gtrid", one.gtrid()}, {"kind", TornName(one.kind())}}.dump();
      } else {
        io.out << Visible(one.gtrid()) << "  " << TornName(one.kind()) << "\n";
      }
      ++count;
    }
  });
  if (!status.ok()) return io.Fail(status);
  if (io.json) {
    io.out << (count == 0 ? kJsonStart : "\n") << "], \"cause\": " << Json(cause).dump()
           << ", \"expired\": " << Json(expired).dump() << "}\n";
  } else if (cause.empty()) {
    io.out << resource << " has no finding of lost commits\n";
  } else {
    io.out << Plural(count, "transaction") << " may be torn: " << Visible(cause) << "\n"
           << (expired ? "older ones may be torn too, but their outcomes have expired\n" : "")
           << "repair the data, then run `assentctl resource clear " << resource << "`\n";
  }
  return cause.empty() ? kExitOk : kExitNeedsOperator;
}

}  // namespace assent::ctl

#include "coordinator/server/queries/calls.h"

#include <chrono>
#include <string>
#include <utility>

#include "coordinator/server/wire/fields.h"
#include "link/query_wire.h"

namespace assent::coordinator {

Result<AskCall> FromProto(const v1::AskRequest& request) {
  constexpr size_t kSqlBytesMax = 100'000;
  constexpr uint32_t kLimitDefault = 10'000;
  constexpr uint32_t kLimitMax = 600'000;
  if (request.sql().find_first_not_of(" \t\r\n;") == std::string::npos) {
    return InvalidArgument("sql is empty: specify a query, such as SELECT count(*) FROM accounts");
  }
  if (request.sql().size() > kSqlBytesMax) {
    return InvalidArgument("sql has " + std::to_string(request.sql().size()) +
                           " bytes: " + std::to_string(kSqlBytesMax) + " is the maximum");
  }
  if (request.limit_ms() > kLimitMax) {
    return InvalidArgument("limit_ms " + std::to_string(request.limit_ms()) + " is more than " +
                           std::to_string(kLimitMax) + ", ten minutes");
  }
  Result<AnswerFold> fold = AnswerFold::Make(request.reduce());
  if (!fold.ok()) return fold.status();
  return AskCall{.sql = request.sql(),
                 .resources = {request.resources().begin(), request.resources().end()},
                 .fold = *std::move(fold),
                 .limit = std::chrono::milliseconds(request.limit_ms() == 0 ? kLimitDefault
                                                                            : request.limit_ms()),
                 .consistent = request.consistent()};
}

void Fill(const AskAnswer& from, v1::AskReply* to) {
  link::Fill(from.rows, to->mutable_columns(), to->mutable_rows());
  for (const std::string& name : from.resources) to->add_resources(name);
  FillUnasked(from.unasked, to->mutable_unasked());
  to->set_held_ms(LongMilliseconds(from.held));
}

}  // namespace assent::coordinator

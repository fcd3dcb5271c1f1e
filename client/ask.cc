// Client::Ask: one query on several databases.
#include "client/internal/transport/coordinators.h"
#include "client/internal/values/convert.h"
#include "client/internal/values/text_check.h"
#include "client/transaction.h"

namespace assent::client {

Result<ResultSet> Client::Ask(const std::string& sql, const AskOptions& options) {
  if (options.limit.count() <= 0 || options.limit > std::chrono::minutes(10)) {
    return InvalidArgument("limit is " + std::to_string(options.limit.count()) +
                           " ms; it must be from 1 ms to 10 minutes");
  }
  if (Status text = internal::CheckUtf8({{"sql", sql}, {"reduce", options.reduce}}); !text.ok())
    return text;
  v1::AskRequest request;
  request.set_sql(sql);
  for (const std::string& resource : options.resources) {
    if (Status text = internal::CheckUtf8({{"resource", resource}}); !text.ok()) return text;
    request.add_resources(resource);
  }
  request.set_reduce(options.reduce);
  request.set_limit_ms(static_cast<uint32_t>(options.limit.count()));
  request.set_consistent(options.consistent);
  v1::AskReply reply;
  const internal::Failure failure = impl_->Call<v1::AskRequest, v1::AskReply>(
      "Ask", nullptr, request, &reply,
      {impl_->clock().Now() + options.limit + impl_->options().begin_retry_for,
       [](const internal::Failure& why) { return why.status.code() == Code::kUnavailable; },
       options.limit},
      [](const v1::AskReply&) { return true; });
  if (!failure.status.ok()) return failure.status;
  if (!reply.unasked().empty()) {
    std::string message = "not every database answered";
    for (const auto& one : reply.unasked()) message += "; " + one.resource() + ": " + one.reason();
    return Unavailable(message);
  }
  ResultSet result;
  for (const v1::Column& column : reply.columns())
    result.columns.push_back({column.name(), column.type()});
  for (const v1::Row& row : reply.rows()) result.rows.push_back(internal::FromProto(row));
  return result;
}

}  // namespace assent::client

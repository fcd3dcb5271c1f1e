#include "adapters/postgres/connection/pipeline.h"

#include <libpq-fe.h>

#include <utility>

namespace assent::adapters::postgres {

bool Pipeline::Sent(int answer) {
  if (answer != 0) return true;
  connection_.Drop();
  return false;
}

pg_conn* Pipeline::Filling() {
  if (connection_.lost()) return nullptr;
  PGconn* connection = connection_.connection_.get();
  return std::exchange(filling_, true) || Sent(PQenterPipelineMode(connection)) ? connection
                                                                                : nullptr;
}

void Pipeline::Add(const std::string& sql, const Parameters& parameters) {
  PGconn* connection = Filling();
  if (connection == nullptr) return;
  Sent(PQsendQueryParams(connection, sql.c_str(), static_cast<int>(parameters.texts().size()),
                         parameters.types().data(), parameters.texts().data(), nullptr, nullptr,
                         /*resultFormat=*/0));
  asked_.emplace_back();
}

void Pipeline::AddStep(const std::string& sql) {
  PGconn* connection = Filling();
  if (connection == nullptr) return;
  std::string& name = names_[sql];
  if (name.empty()) {
    name = "assent_" + std::to_string(++last_name_);
    if (!Sent(PQsendPrepare(connection, name.c_str(), sql.c_str(), 0, nullptr))) return;
    asked_.push_back({.preparing = sql});
  }
  Sent(PQsendQueryPrepared(connection, name.c_str(), 0, nullptr, nullptr, nullptr,
                           /*resultFormat=*/0));
  asked_.emplace_back();
}

bool Pipeline::Send(bool prepares) {
  prepares_ = prepares;
  filling_ = false;
  open_ = !connection_.lost() && Sent(PQpipelineSync(connection_.connection_.get()));
  if (!open_) Forget();
  return open_;
}

Outcome<PgResult> Pipeline::Next() {
  const auto wait_policy =
      prepares_ ? Connection::WaitPolicy::kWhileWorking : Connection::WaitPolicy::kLimited;
  while (open_ && !asked_.empty()) {
    const Asked asked = std::move(asked_.front());
    asked_.pop_front();
    Outcome<PgResult> answer = connection_.TakeOne(wait_policy);
    if (std::holds_alternative<Failure>(answer)) {
      names_.erase(asked.preparing);
      return answer;
    }
    if (asked.preparing.empty()) return answer;
  }
  return Failure{.message = "the connection is lost", .lost = true};
}

void Pipeline::End() {
  while (open_ && !connection_.lost() && !asked_.empty()) Next();
  if (std::exchange(open_, false)) connection_.EndPipeline();
  asked_.clear();
  if (connection_.lost()) Forget();
}

void Pipeline::Forget() {
  names_.clear();
  asked_.clear();
}

}  // namespace assent::adapters::postgres

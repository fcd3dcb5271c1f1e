#include "client/app_session.h"

namespace assent::client {

AppSession::AppSession(uint64_t connection_id, const std::shared_ptr<SessionGuard>& guard)
    : guard_(guard), last_error_(std::make_shared<std::optional<WorkError>>()) {
  auto execute = [guard, last_error = last_error_](const std::string& sql) {
    last_error->reset();
    try {
      return guard->Execute(sql);
    } catch (const std::exception& error) {
      *last_error = guard->Classify(error);
      throw;
    }
  };
  calls_ = AppSession(connection_id, std::move(execute)).calls_;
  if (guard->warnings()) ReadPositions([guard] { return guard->warnings().value_or(0); });
}

}  // namespace assent::client

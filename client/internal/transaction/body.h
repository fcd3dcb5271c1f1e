// Runs the application's callable in Client::Run and Client::RunJoin.
#pragma once

#include <exception>
#include <functional>

#include "base/status.h"

namespace assent::client::internal {

class TransactionImpl;

struct BodyEnd {
  Status status;
  std::exception_ptr exception;
};

// If the body fails, dooms the transaction, with the database's cause where there is one.
BodyEnd RunBody(TransactionImpl& transaction, const std::function<Status()>& body);

}  // namespace assent::client::internal

// A bank worker's own connection, enlisted through assent::pqxx or assent::mysqlcppconn.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>

#include "client/app_session.h"

namespace assent::test_support {

struct BankDatabase;

// Throws the drivers' exceptions.
class BankConnection {
 public:
  static std::unique_ptr<BankConnection> Open(const BankDatabase& database,
                                              std::chrono::milliseconds lock_timeout);
  virtual ~BankConnection() = default;

  virtual client::AppSession session() const = 0;
  // Books one side of a transfer. False: the account has too little money.
  virtual bool Book(const std::string& transfer, int64_t account, int64_t change) = 0;
};

}  // namespace assent::test_support

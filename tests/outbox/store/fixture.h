// Gives each test a new database with the outbox, the inbox and the destination "events".
#pragma once

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <memory>
#include <optional>
#include <ostream>
#include <stdexcept>
#include <string>
#include <vector>

#include "outbox/store/schema.h"
#include "outbox/store/sql_runner.h"
#include "outbox/store/store.h"
#include "tests/outbox/store/server.h"

namespace assent::outbox {

using adapters::Bytes;
using adapters::SqlSession;
using adapters::Value;
using Strings = std::vector<std::string>;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

inline const Value kNull{};
inline constexpr Milliseconds kHour = std::chrono::hours(1);

// GoogleTest reports the exception, and ends the test.
inline void Must(const Status& status) {
  if (!status.ok()) throw std::runtime_error(status.ToString());
}
template <typename T>
T Must(Result<T> result) {
  Must(result.status());
  return *std::move(result);
}

// The first value of a statement's result as text, or its error.
struct Reply {
  std::string value{};
  std::string state{};  // SQLSTATE.
  std::string error{};
};

// An application's session. Its SQL has $1 for parameters, and # for the prefix of the tables.
class App {
 public:
  App(bool postgres, std::unique_ptr<SqlSession> session);

  Reply Execute(const adapters::Statement& native);
  Reply Try(const std::string& sql, const Values& parameters = {});
  std::string Run(const std::string& sql, const Values& parameters = {});
  // Calls assent_publish or assent_step in the current transaction.
  Reply Publish(const Value& destination, const Value& key, const Value& payload,
                const Value& headers = kNull);
  // Calls assent_publish_message for "events", with the arguments from `headers` on.
  Reply PublishMessage(const Value& key, const Value& payload, const Values& fields);
  Reply Step(const Value& consumer, const Value& id, const Value& operation);
  // Runs `call` in a transaction of its own, which commits unless the call fails.
  template <typename Call>
  Reply Alone(Call call) {
    Run("BEGIN");
    Reply reply = call();
    Run(reply.error.empty() ? "COMMIT" : "ROLLBACK");
    return reply;
  }
  // Commits one message to "events".
  void Send(const Value& key, const Value& payload, const Value& headers = kNull);

 private:
  const bool postgres_;
  const std::unique_ptr<SqlSession> session_;
};

// A branch on a work session. The destructor rolls it back, unless it has ended.
class Branch {
 public:
  Branch(adapters::ResourceManager& resource, const adapters::StartOptions& options);
  ~Branch();

  std::string gtrid() const { return ToString(gid_.gtrid); }
  uint64_t Execute(const adapters::Statement& statement);  // Returns the rows affected.
  adapters::Vote Prepare();
  void End(adapters::Decision decision);

 private:
  adapters::ResourceManager& resource_;
  Gid gid_;
  std::unique_ptr<adapters::WorkSession> session_;
  std::optional<adapters::Evidence> prepared_;
};

class Outbox : public ::testing::TestWithParam<std::string> {
 protected:
  static constexpr uint32_t kMessageBytesMax = 2 << 20;

  void SetUp() override;
  static void TearDownTestSuite();

  bool postgres() const { return server_->kind() == "postgresql"; }
  // Creates an empty database, and returns the superuser's options for it.
  adapters::ConnectOptions NewDatabase() const;
  // Creates a user who can only connect to the test's database.
  adapters::ConnectOptions NewUser(const std::string& prefix);
  std::unique_ptr<adapters::ResourceManager> Resource(
      const adapters::ConnectOptions& options) const;
  std::unique_ptr<App> Connect(const adapters::ConnectOptions& options) const;
  std::unique_ptr<Store> OpenStore(const adapters::ConnectOptions& options) const;
  void Install(const adapters::ConnectOptions& options, Part part) const;

  adapters::Statement PublishStatement(const Value& key, const std::string& payload) const;
  adapters::Statement SealStatement(const std::string& gtrid) const;
  std::vector<Message> Read(const std::string& destination = "events", size_t limit = 500);
  Strings Payloads(const std::string& destination = "events");
  void Delete(const std::string& destination, const std::vector<RowId>& rows);
  void Deliver(const std::vector<Message>& messages);
  void AddBlocks(const std::string& destination, std::vector<Block> blocks);
  static Block BlockOf(const Message& message, Milliseconds pause);
  // Gives the tables the columns of 0.4.0, and opens another store.
  void Downgrade();
  // A table with the column n, from 1 to `count` (at most a million).
  std::string Numbers(int count) const;

  TestServer* server_ = nullptr;
  adapters::ConnectOptions options_;
  std::unique_ptr<adapters::ResourceManager> resource_;
  std::unique_ptr<App> app_;
  std::unique_ptr<Store> store_;
};

}  // namespace assent::outbox

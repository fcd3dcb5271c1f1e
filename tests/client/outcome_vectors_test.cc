// The results that all clients give for a reply to Commit and an error at the finish.
#include "tests/client/fixture.h"
#include "tests/support/inputs/client_vectors.h"

namespace assent::client {
namespace {

// Answers as one vector of outcomes.json says.
class VectorCoordinator final : public v1::TransactionService::Service {
 public:
  explicit VectorCoordinator(nlohmann::json vector) : vector_(std::move(vector)) {}

  bool was_asked() const { return asked_; }

  grpc::Status Begin(grpc::ServerContext*, const v1::BeginRequest*,
                     v1::BeginReply* reply) override {
    reply->set_gtrid("g");
    reply->set_remaining_ms(60'000);
    v1::RegisteredBranch* branch = reply->add_branches();
    branch->set_gid("b");
    *branch->mutable_statements() = FakeStatements("db", "b");
    return grpc::Status::OK;
  }
  grpc::Status Commit(grpc::ServerContext*, const v1::CommitRequest*,
                      v1::CommitReply* reply) override {
    const nlohmann::json& status = vector_.at("reply");
    reply->set_outcome(OutcomeIn(status));
    reply->set_applied(status.at("applied"));
    reply->set_heuristic(status.at("heuristic"));
    if (!reply->applied()) reply->add_pending()->set_gid("b");
    return grpc::Status::OK;
  }
  grpc::Status Get(grpc::ServerContext*, const v1::GetRequest*, v1::GetReply* reply) override {
    asked_ = true;
    const nlohmann::json& status = vector_.at("verdict");
    if (status.is_null()) return {grpc::StatusCode::UNAVAILABLE, "down"};
    v1::Transaction* transaction = reply->mutable_transaction();
    transaction->set_outcome(OutcomeIn(status));
    if (status.at("applied")) {
      transaction->set_state(v1::STATE_ENDED);
    } else if (status.at("heuristic")) {
      transaction->set_state(v1::STATE_HEURISTIC);
    } else {
      v1::Branch* branch = transaction->add_branches();
      branch->set_gid("b");
      branch->set_state(v1::BRANCH_STATE_COMMITTING);
    }
    return grpc::Status::OK;
  }

 private:
  static v1::Outcome OutcomeIn(const nlohmann::json& status) {
    v1::Outcome outcome = v1::OUTCOME_UNSPECIFIED;
    EXPECT_TRUE(v1::Outcome_Parse("OUTCOME_" + status.at("outcome").get<std::string>(), &outcome));
    return outcome;
  }

  const nlohmann::json vector_;
  std::atomic<bool> asked_ = false;
};

class FailingFinish final : public SessionGuard {
 public:
  explicit FailingFinish(nlohmann::json error) : error_(std::move(error)) {}

  const void* connection() const override { return this; }
  std::string Execute(const std::string& sql) override {
    if (error_.is_null() || (sql != "COMMIT b" && sql != "ROLLBACK b")) return "";
    throw std::runtime_error(error_.at("message").get<std::string>());
  }
  std::optional<WorkError> Classify(const std::exception& error) const override {
    return WorkError{.status = Aborted(error.what()), .database_code = error_.at("code")};
  }
  std::optional<WorkError> Admit() override { return std::nullopt; }
  std::optional<WorkError> Seal() override { return std::nullopt; }
  void Release() override {}

 private:
  const nlohmann::json error_;
};

using OutcomeVectorsTest = ClientTest;

TEST_F(OutcomeVectorsTest, CommitGivesTheSharedResult) {
  for (const nlohmann::json& vector : tests::ClientVectors("outcomes.json")) {
    SCOPED_TRACE(vector.at("name"));
    VectorCoordinator service(vector);
    const FakeServer server(&service);
    const AppSession session(1, std::make_shared<FailingFinish>(vector.at("finish_error")));
    Transaction transaction =
        Connect({server.endpoint()}).Begin({.branches = {{"db", session}}}).value();
    for (int call = 0; call < 2; ++call) {
      const CommitResult result = transaction.Commit({.retry_for = std::chrono::seconds(1)});
      const std::string name(result.heuristic ? "VIOLATED" : OutcomeName(result.outcome));
      EXPECT_EQ(name, vector.at("result").get<std::string>());
      if (service.was_asked()) {
        EXPECT_EQ(result.committed(), name == "COMMITTED");
      }
    }
    EXPECT_EQ(service.was_asked(), vector.at("awaits_verdict").get<bool>());
  }
}

}  // namespace
}  // namespace assent::client

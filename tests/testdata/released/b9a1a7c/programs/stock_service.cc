// The stock service: removes items from stock in MariaDB or MySQL, inside the caller's
// transaction. Its agent holds the database session. The database has
//   stock(item VARCHAR(64) PRIMARY KEY, in_store BIGINT NOT NULL).
//
//   stock_service LISTEN COORDINATOR AGENT RESOURCE
//   stock_service 127.0.0.1:7500 127.0.0.1:7400 127.0.0.1:7420 stock_my
#include <grpcpp/grpcpp.h>

#include <iostream>
#include <memory>
#include <string>
#include <utility>

#include "client/assent.h"
#include "shop.grpc.pb.h"

namespace client = assent::client;

namespace {

class StockService final : public shop::Stock::Service {
 public:
  StockService(client::Client coordinator, client::Agent agent, std::string resource)
      : coordinator_(std::move(coordinator)),
        agent_(std::move(agent)),
        resource_(std::move(resource)) {}

  grpc::Status Take(grpc::ServerContext* call, const shop::TakeRequest* request,
                    shop::TakeReply* reply) override {
    auto metadata = call->client_metadata().find(client::kTransactionMetadataKey);
    if (metadata == call->client_metadata().end()) {
      return {grpc::StatusCode::INVALID_ARGUMENT, "the assent-transaction metadata is missing"};
    }
    auto context = client::TransactionContext::Parse(
        std::string_view(metadata->second.data(), metadata->second.size()));
    if (!context.ok()) {
      return {grpc::StatusCode::INVALID_ARGUMENT, context.status().message()};
    }

    // The caller can commit only after the body has succeeded. An error aborts the transaction.
    const client::JoinResult joined = coordinator_.RunJoin(
        *context, {.label = "Stock.Take"},
        [&](client::Transaction& transaction) { return TakeItems(transaction, *request); });
    if (!joined.ok())
      return {static_cast<grpc::StatusCode>(joined.status.code()), joined.status.message()};
    reply->set_left(std::stoll(joined.result));
    return grpc::Status::OK;
  }

 private:
  // Returns the number of items left.
  assent::Result<std::string> TakeItems(client::Transaction& transaction,
                                        const shop::TakeRequest& request) {
    client::OpenOptions work;
    work.statements = {{"UPDATE stock SET in_store = in_store - ? WHERE item = ? AND in_store >= ?",
                        {request.quantity(), request.item(), request.quantity()}},
                       {"SELECT in_store FROM stock WHERE item = ?", {request.item()}}};
    work.prepare = true;  // No more statements follow, so prepare now instead of at Commit.
    auto branch = transaction.Open(agent_, resource_, work);
    if (!branch.ok()) return branch.status();
    if (branch->open_results()[0].rows_affected != 1) {
      return assent::FailedPrecondition("not enough of '" + request.item() + "'");
    }
    const auto left = branch->open_results()[1].Scalar();
    if (!left.ok()) return left.status();
    return left->AsText();
  }

  client::Client coordinator_;
  client::Agent agent_;
  const std::string resource_;
};

}  // namespace

int main(int argc, char** argv) {
  if (argc != 5) return std::cerr << "usage: stock_service LISTEN COORDINATOR AGENT RESOURCE\n", 2;
  auto coordinator = client::Client::Connect({.endpoints = {argv[2]}});
  auto agent = client::Agent::Connect({.endpoint = argv[3]});
  if (!coordinator.ok()) return std::cerr << coordinator.status().ToString() << "\n", 2;
  if (!agent.ok()) return std::cerr << agent.status().ToString() << "\n", 2;
  StockService service(*coordinator, *agent, argv[4]);
  grpc::ServerBuilder builder;
  builder.AddListeningPort(argv[1], grpc::InsecureServerCredentials());
  builder.RegisterService(&service);
  std::unique_ptr<grpc::Server> server = builder.BuildAndStart();
  if (server == nullptr) return std::cerr << "can't listen on " << argv[1] << "\n", 2;
  std::cout << "stock_service: listening on " << argv[1] << std::endl;
  server->Wait();
}

// The order service: inserts an order on its own PostgreSQL connection and calls the stock service,
// in one transaction. It places one order and exits. The database has orders(item VARCHAR(64),
// quantity BIGINT).
//
//   order_service COORDINATOR POSTGRESQL_URL RESOURCE STOCK_SERVICE ITEM QUANTITY
//   order_service 127.0.0.1:7400 postgresql://app@127.0.0.1/shop orders_pg 127.0.0.1:7500 tea 3
//
// Exit codes: 0 ordered, 1 not ordered, 2 usage error, 3 outcome unknown.
#include <grpcpp/grpcpp.h>

#include <chrono>
#include <iostream>
#include <string>

#include "client/pqxx.h"
#include "shop.grpc.pb.h"

namespace client = assent::client;

namespace {

// The metadata propagates the transaction to the stock service.
grpc::Status TakeFromStock(const std::string& stock_service, const client::Transaction& transaction,
                           const shop::TakeRequest& request, shop::TakeReply* reply) {
  grpc::ClientContext call;
  call.AddMetadata(client::kTransactionMetadataKey, transaction.context().ToString());
  call.set_deadline(std::chrono::system_clock::now() + transaction.remaining());
  auto channel = grpc::CreateChannel(stock_service, grpc::InsecureChannelCredentials());
  return shop::Stock::NewStub(channel)->Take(&call, request, reply);
}

int PlaceOrder(char** argv) {
  shop::TakeRequest wanted;
  wanted.set_item(argv[5]);
  wanted.set_quantity(std::stoll(argv[6]));

  pqxx::connection postgres(argv[2]);
  const client::PqxxSession orders(postgres);
  auto coordinator = client::Client::Connect({.endpoints = {argv[1]}});
  if (!coordinator.ok()) return std::cerr << coordinator.status().ToString() << "\n", 2;

  auto transaction = coordinator->Begin({.label = "order", .branches = {{argv[3], orders}}});
  if (!transaction.ok()) return std::cerr << transaction.status().ToString() << "\n", 1;
  orders->exec("INSERT INTO orders(item, quantity) VALUES (" + orders->quote(wanted.item()) + ", " +
               orders->quote(wanted.quantity()) + ")");
  shop::TakeReply taken;
  // The stock service may have done its work despite an error. Returning destroys the transaction,
  // which rolls that work back too.
  if (grpc::Status status = TakeFromStock(argv[4], *transaction, wanted, &taken); !status.ok()) {
    return std::cerr << "not ordered: " << status.error_message() << "\n", 1;
  }

  client::CommitResult result = transaction->Commit();
  std::cout << result.ToString() << "; " << taken.left() << " left\n";
  if (result.unknown()) std::cout << "check later: assentctl show " << transaction->gtrid() << "\n";
  return result.committed() ? 0 : result.aborted() ? 1 : 3;
}

}  // namespace

int main(int argc, char** argv) {
  if (argc != 7) {
    std::cerr << "usage: order_service COORDINATOR POSTGRESQL_URL RESOURCE STOCK_SERVICE ITEM "
                 "QUANTITY\n";
    return 2;
  }
  try {
    return PlaceOrder(argv);
  } catch (const std::exception& error) {  // From libpqxx, or an invalid quantity.
    std::cerr << "not ordered: " << error.what() << "\n";
    return 1;
  }
}

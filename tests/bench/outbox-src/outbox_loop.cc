// The two helpers of tests/bench/outbox.
//
//   assent-outbox-loop sink PORT
//       An HTTP server that accepts every POST.
//   assent-outbox-loop KIND PORT webhook|kafka|rabbitmq ADDRESS SECRET
//       The relay's baseline: selects, sends and deletes the rows of the destination "bare",
//       without keys, seals or blocks.
#include <httplib.h>

#include <iostream>
#include <string>
#include <vector>

#include "adapters/make_resource_manager.h"
#include "outbox/destinations/destination.h"
#include "tests/outbox/destinations/send_all.h"

namespace assent::bench {
namespace {

int ServeSink(int port) {
  httplib::Server server;
  server.new_task_queue = [] { return new httplib::ThreadPool(128); };
  server.set_keep_alive_max_count(SIZE_MAX);
  server.set_tcp_nodelay(true);
  server.Post(".*",
              [](const httplib::Request&, httplib::Response& response) { response.status = 204; });
  return server.listen("127.0.0.1", port) ? 0 : 1;
}

std::string TextOf(adapters::Value& value) {
  auto* bytes = std::get_if<adapters::Bytes>(&value);
  return std::move(bytes != nullptr ? bytes->value : std::get<std::string>(value));
}

Status Drain(adapters::SqlSession& session, bool postgres, outbox::Destination& destination) {
  const std::string table = postgres ? "assent_messages.outbox" : "assent_outbox";
  const std::string payload = postgres ? "payload" : "short_payload";
  const std::string rows = " FROM " + table + " WHERE destination = 'bare'";
  while (true) {
    auto read =
        session.Run("SELECT seq, id, msg_key, " + payload + rows + " ORDER BY seq LIMIT 500", {});
    if (const auto* error = std::get_if<adapters::WorkError>(&read)) return Internal(error->detail);
    std::vector<outbox::Message> messages;
    std::string numbers;
    for (auto& row : std::get<adapters::ResultSet>(read).rows) {
      messages.push_back({.row = {std::get<int64_t>(row[0]), TextOf(row[1])},
                          .key = TextOf(row[2]),
                          .payload = TextOf(row[3])});
      numbers += (numbers.empty() ? "" : ",") + std::to_string(messages.back().row.seq);
    }
    if (messages.empty()) return Ok();
    for (const outbox::Receipt& receipt : outbox::SendAll(destination, messages)) {
      if (receipt.kind != outbox::Receipt::Kind::kDelivered) return Internal(receipt.detail);
    }
    const auto deleted = session.Run("DELETE" + rows + " AND seq IN (" + numbers + ")", {});
    if (const auto* error = std::get_if<adapters::WorkError>(&deleted))
      return Internal(error->detail);
  }
}

Status RunLoop(const std::vector<std::string>& args) {
  auto manager =
      adapters::MakeResourceManager(args[0], {.cluster = "bare",
                                              .resource = "bare",
                                              .host = "127.0.0.1",
                                              .port = static_cast<uint16_t>(std::stoi(args[1])),
                                              .database = "bank",
                                              .user = "ordinary"});
  if (!manager.ok()) return manager.status();
  auto session = (*manager)->OpenSqlSession();
  if (!session.ok()) return session.status();
  outbox::DestinationSettings settings{.name = "bare", .kind = args[2]};
  if (settings.kind == "kafka") {
    settings.brokers = {args[3]};
    settings.topic = "events";
  } else {
    settings.url = args[3];
    settings.secret = args[4];
  }
  if (settings.kind == "rabbitmq") {
    settings.user = "assent";
    settings.exchange = "events";
  }
  return Drain(**session, args[0] == "postgresql", *outbox::MakeDestination(settings));
}

}  // namespace
}  // namespace assent::bench

int main(int argc, char** argv) {
  const std::vector<std::string> args(argv + 1, argv + argc);
  if (args.size() == 2 && args[0] == "sink") return assent::bench::ServeSink(std::stoi(args[1]));
  const assent::Status status = args.size() == 5
                                    ? assent::bench::RunLoop(args)
                                    : assent::InvalidArgument("run tests/bench/outbox instead");
  if (!status.ok()) std::cerr << "assent-outbox-loop: " << status.message() << "\n";
  return status.ok() ? 0 : 1;
}

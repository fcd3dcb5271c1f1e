// Routes calls to coordinator nodes: leader discovery, failover and retries.
#pragma once

#include <chrono>
#include <cstddef>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include <grpcpp/client_context.h>
#include <grpcpp/security/credentials.h>
#include <grpcpp/support/status.h>

#include "assent/v1/admin_service.grpc.pb.h"
#include "assent/v1/lock_service.grpc.pb.h"
#include "assent/v1/transaction_service.grpc.pb.h"
#include "base/rpc/credentials.h"
#include "base/status.h"

namespace assent::ctl {

struct ConnectionOptions {
  // One or more, host:port, with commas between.
  std::string endpoint = "127.0.0.1:7400";
  rpc::TlsFiles tls;            // Not for unix sockets.
  std::string tls_server_name;  // Empty: the host of the endpoint.
  std::chrono::milliseconds timeout{5'000};
};

class Nodes {
 public:
  using Transactions = v1::TransactionService::StubInterface;
  using Admin = v1::AdminService::StubInterface;
  using Locks = v1::LockService::StubInterface;
  struct Node {
    std::string endpoint;
    std::unique_ptr<Transactions> transactions;
    std::unique_ptr<Admin> admin;
    std::unique_ptr<Locks> locks;
    // Whether it answered when it was last asked; that holds until then.
    bool silent = false;
    std::chrono::steady_clock::time_point known_until{};
    std::chrono::milliseconds waited{};  // In vain, until it answers again.

    Transactions& Get(const Transactions*) const { return *transactions; }
    Admin& Get(const Admin*) const { return *admin; }
    Locks& Get(const Locks*) const { return *locks; }
  };

  // INVALID_ARGUMENT: the endpoint is malformed. FAILED_PRECONDITION: the TLS files are of no use.
  static Result<Nodes> Make(const ConnectionOptions& options);

  // The same ones, for another thread.
  Nodes Another() const;

  using Attempt = std::function<grpc::Status(const Node&, grpc::ClientContext&)>;
  // Goes on to another node where this one can't be reached, or does not lead and the call needs a
  // leader; and while nobody leads, again for as long as an answer may take. Since `attempt` may
  // change something, it is made only where a node has just answered a question, and never twice if
  // it may have arrived. `more`: how much longer than usual the answer may take.
  Status Try(const Attempt& attempt, std::chrono::milliseconds more = {});
  // The same for what may arrive twice: where a node does not answer, the next one is asked. All of
  // them together may take `timeout`.
  Status TryAgain(const Attempt& attempt, std::chrono::milliseconds timeout);

  // How a node is, and how far its clock is ahead of ours.
  struct Told {
    std::string endpoint;
    Status status;
    v1::GetStatusReply reply;
    std::chrono::milliseconds clock_ahead{};
  };
  // Asks all of these, side by side; each may take `limit`. Who was silent a moment ago is not
  // asked.
  std::vector<Told> AskEach(const std::vector<std::string>& endpoints,
                            std::chrono::milliseconds limit);

  // Who gave the last answer, and is asked first next time.
  size_t current() const { return current_; }
  const std::string& answered_by() const { return nodes_[current_].endpoint; }
  void AskFirst(size_t node) { current_ = node; }
  void AskFirst(const std::string& endpoint) { current_ = Find(endpoint); }
  const Node& first_given() const { return nodes_.front(); }
  // It does not answer, and others can be asked. Takes a second at most.
  bool IsFirstSilent(std::chrono::steady_clock::time_point over) {
    return IsSilent(nodes_.front(), over);
  }

  // Adds who was asked and what to do about it.
  Status Explain(const Node& node, const Status& status, const v1::ErrorDetail& detail) const;

 private:
  Nodes(ConnectionOptions options, std::shared_ptr<grpc::ChannelCredentials> credentials);
  size_t Find(const std::string& endpoint);
  // Who is asked after current_: the one that is said to lead, else another. None: all are in
  // `asked`.
  std::optional<size_t> NextToAsk(const std::set<size_t>& asked, const std::string& leader);
  struct Manner {
    std::chrono::milliseconds limit;  // Of each attempt.
    std::chrono::milliseconds all;    // Of them together, while nobody leads.
    bool harmless = false;            // It may arrive twice.
  };
  Status AskAround(const Attempt& attempt, const Manner& manner);
  // Asks it something harmless, for a moment. False: it answers, or the next call says why not.
  bool IsSilent(Node& node, std::chrono::steady_clock::time_point over);
  // As far as it is known without asking.
  bool IsKnownSilent(const Node& node) const;
  static void Answered(Node& node);
  static void NotAnswered(Node& node, std::chrono::milliseconds waited);

  ConnectionOptions options_;
  std::shared_ptr<grpc::ChannelCredentials> credentials_;
  std::vector<Node> nodes_;
  size_t current_ = 0;
};

}  // namespace assent::ctl

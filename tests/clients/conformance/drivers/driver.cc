// The conformance driver of libassent, with libpqxx and Connector/C++. With the argument "scope",
// each transaction is a Scope. See ../README.md.
#include <cppconn/driver.h>
#include <cppconn/exception.h>
#include <sys/wait.h>
#include <unistd.h>

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstdlib>
#include <exception>
#include <functional>
#include <future>
#include <iostream>
#include <list>
#include <map>
#include <memory>
#include <mutex>
#include <nlohmann/json.hpp>
#include <optional>
#include <set>
#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "client/mysqlcppconn.h"
#include "client/pqxx.h"
#include "client/scope.h"

namespace assent::client {
namespace {

using Json = nlohmann::json;
constexpr std::chrono::milliseconds kPatience{60'000};
constexpr const char* kPostgres = "bank_pg";

Json Receive() {
  std::string line;
  if (!std::getline(std::cin, line)) std::_Exit(0);
  return Json::parse(line);
}

void Send(const Json& reply) {
  std::cout << reply.dump(-1, ' ', true, Json::error_handler_t::replace) << '\n' << std::flush;
}

Json ValueReply(Json value = nullptr) { return {{"value", std::move(value)}}; }

Json ErrorReply(const char* kind, const std::string& message, const Abort& abort = {}) {
  return {{"error", kind},
          {"message", message},
          {"cause", AbortCauseName(abort.cause)},
          {"retryable", abort.retryable()}};
}

Json ToReply(const CommitResult& result) {
  if (result.committed()) return ValueReply();
  if (result.atomicity_violated) return ErrorReply("violated", result.ToString());
  return ErrorReply(result.aborted() ? "aborted" : "unknown", result.ToString(), result.abort);
}

Json ToReply(const JoinResult& result) {
  if (result.ok()) return ValueReply(result.result);
  const std::map<Code, const char*> kinds = {{Code::kAborted, "aborted"},
                                             {Code::kUnknown, "unknown"},
                                             {Code::kDataLoss, "violated"},
                                             {Code::kAlreadyExists, "key_in_use"}};
  const auto kind = kinds.find(result.status.code());
  return ErrorReply(kind == kinds.end() ? "other" : kind->second, result.status.message(),
                    result.abort);
}

struct Retryable : std::runtime_error {
  using std::runtime_error::runtime_error;
};

template <typename Returned>
auto Unwrap(Returned returned) {
  if (!returned.ok()) throw std::runtime_error(returned.status().message());
  return *std::move(returned);
}

Statement ToStatement(const Json& command) {
  Statement statement{.sql = command.at("sql")};
  if (command.contains("expect")) statement.expect = command.at("expect").get<uint64_t>();
  if (command.contains("decimal")) statement.parameters = {Decimal{command.at("decimal")}};
  return statement;
}

Json ResultSets(Branch branch, const std::string& text, const std::string& way) {
  ResultSet first;
  if (way == "stream") {
    const RowSink sink = [&](const std::vector<Column>&, Row row) {
      first.rows.push_back(std::move(row));
      return true;
    };
    first.more_results = Unwrap(branch.ExecuteStream({text, {5}}, sink)).more_results;
  } else {
    first = way == "batch" ? Unwrap(branch.Run({Statement{text, {5}}})).at(0)
                           : Unwrap(branch.Execute(text, 5));
  }
  Json sets;
  const auto add = [&](const ResultSet& set) {
    sets.push_back(Json::array());
    for (const Row& row : set.rows) sets.back().push_back(Unwrap(row.at(0).AsInt64()));
  };
  add(first);
  for (const ResultSet& set : first.more_results) add(set);
  return sets;
}

Json Query(pqxx::transaction_base& work, const std::string& text) {
  const pqxx::result rows = work.exec(text);
  return rows.empty() ? Json() : Json(rows[0][0].c_str());
}

Json Query(sql::Connection& connection, const std::string& text) {
  const std::unique_ptr<sql::Statement> statement(connection.createStatement());
  if (!statement->execute(text)) return nullptr;
  const std::unique_ptr<sql::ResultSet> rows(statement->getResultSet());
  return rows->next() ? Json(rows->getString(1).asStdString()) : Json();
}

// The application's own connections.
class Connections {
 public:
  explicit Connections(const Json& command)
      : postgres_(command.at("postgresql").get<std::string>()),
        mariadb_(ConnectMariadb(command.at("mariadb"))) {}

  AppSession Session(const std::string& resource) const {
    if (resource == kPostgres) return pg_;
    return my_;
  }

  Json Run(const std::string& resource, const std::string& text, bool enlisted) {
    if (resource != kPostgres) return Query(enlisted ? *my_ : *mariadb_, text);
    if (enlisted) return Query(*pg_, text);
    pqxx::nontransaction work(postgres_);
    return Query(work, text);
  }

  Json RunWith(const std::string& resource, const std::string& text,
               const std::string& parameter) const {
    if (resource != kPostgres) std::abort();
    const pqxx::result rows = pg_->exec_params(text, parameter);
    return rows.empty() ? Json() : Json(rows[0][0].c_str());
  }

  void EndLocally(const std::string& resource, bool commit) const {
    if (resource == kPostgres) return commit ? pg_->commit() : pg_->abort();
    return commit ? my_->commit() : my_->rollback();
  }

  void Nested(const std::string& resource, const std::string& text, bool commit) const {
    if (resource == kPostgres) {
      pqxx::subtransaction nested(*pg_);
      nested.exec(text);
      return commit ? nested.commit() : nested.abort();
    }
    my_->setAutoCommit(false);
    std::exception_ptr error;
    try {
      Query(*my_, text);
    } catch (const sql::SQLException&) {
      error = std::current_exception();
    }
    EndLocally(resource, commit && !error);
    my_->setAutoCommit(true);
    if (error) std::rethrow_exception(error);
  }

  std::function<void(const std::string&)> Task(const std::string& resource) const {
    if (resource == kPostgres) return [work = &*pg_](const std::string& text) { work->exec(text); };
    const std::shared_ptr<sql::Statement> statement(my_->createStatement());
    return [statement](const std::string& text) { statement->execute(text); };
  }

 private:
  static std::unique_ptr<sql::Connection> ConnectMariadb(const Json& at) {
    std::unique_ptr<sql::Connection> connection(get_driver_instance()->connect(
        "tcp://" + at.at("host").get<std::string>() + ":" + at.at("port").dump(),
        at.at("user").get<std::string>(), ""));
    connection->setSchema(at.at("database").get<std::string>());
    return connection;
  }

  pqxx::connection postgres_;
  std::unique_ptr<sql::Connection> mariadb_;
  PqxxSession pg_{postgres_};
  MysqlSession my_{*mariadb_};
};

// Each entry has a connection to both databases, of which a join uses one.
class Pool {
 public:
  explicit Pool(Json command) : command_(std::move(command)) {}

  // Null if the service's connections are not lent.
  Connections* Borrow(EnlistOptions* options) {
    if (!command_.contains("lend")) return nullptr;
    std::unique_lock lock(mutex_);
    waiting_ = true;
    returned_.wait(lock, [&] { return lent_.size() < command_.at("lend").at("size"); });
    waiting_ = false;
    if (idle_.empty()) idle_.emplace_back(command_);
    lent_.splice(lent_.begin(), idle_, idle_.begin());
    const auto give_back = [this, entry = lent_.begin()](bool reusable) {
      const std::lock_guard held(mutex_);
      idle_.splice(idle_.begin(), lent_, entry);
      if (!reusable) idle_.pop_front();
      returned_.notify_all();
    };
    options->loan = Loan{give_back, [this] { return waiting_.load(); }};
    return &lent_.front();
  }

  // Connections that no join gets.
  Connections& Spare() { return spare_ ? *spare_ : spare_.emplace(command_); }

 private:
  const Json command_;
  std::optional<Connections> spare_;
  std::mutex mutex_;
  std::condition_variable returned_;
  std::list<Connections> idle_;
  std::list<Connections> lent_;
  std::atomic<bool> waiting_ = false;
};

ClientOptions OptionsOf(const Json& command, bool uses_scopes) {
  ClientOptions options{.endpoints = command.at("coordinators")};
  if (options.endpoints.empty()) options = Unwrap(ClientOptions::FromEnvironment());
  if (const auto tls = command.find("tls"); tls != command.end()) {
    options.tls = {tls->at("ca_file"), tls->at("cert_file"), tls->at("key_file"), ""};
  }
  options.safeguards = uses_scopes && command.value("safeguards", true);
  options.try_timeout = options.begin_retry_for = options.destructor_timeout = kPatience;
  options.promotion_timeout = std::chrono::milliseconds(command.value("promote_ms", 60'000));
  if (const auto lend = command.find("lend"); lend != command.end()) {
    options.held_sessions_max = lend->at("held_max");
    options.hold_timeout = std::chrono::milliseconds(lend->at("hold_ms").get<int>());
  }
  return options;
}

// Lives from one `connect` to the next.
class Driver {
 public:
  Driver(const Json& command, bool uses_scopes)
      : uses_scopes_(uses_scopes),
        patience_(command.at("work_ms").get<int>()),
        options_(OptionsOf(command, uses_scopes)),
        pool_(command),
        client_(Unwrap(Client::Connect(options_))),
        connections_(command) {
    for (const auto& agent : command.at("agents").items()) {
      const auto addresses = agent.value().get<std::vector<std::string>>();
      agents_.emplace(agent.key(),
                      Unwrap(Agent::Connect({.endpoint = addresses.at(0),
                                             .tls = options_.tls,
                                             .retry_for = patience_,
                                             .others = {addresses.begin() + 1, addresses.end()}})));
    }
  }

  void Serve(const Json& command) {
    try {
      const std::string op = command.at("op");
      if (op == "run_batch") return Send(Batch(command));
      if (op == "transaction" && uses_scopes_) return Send(InScope(command));
      if (op == "transaction" || op == "snapshot") return Send(Transact(command));
      if (op == "join") return Send(Join(command));
      if (op == "fork") return Fork(command);
      Send(ValueReply(command.contains("resource") ? Work(op, command) : Call(op, command)));
    } catch (const std::exception& error) {
      last_error_ = std::current_exception();
      Json reply = ErrorReply("other", error.what());
      reply["retryable"] = dynamic_cast<const Retryable*>(&error) != nullptr;
      Send(reply);
    }
  }

 private:
  std::string Body(Transaction& transaction, bool one_phase = false) {
    transaction_ = &transaction;
    branches_.clear();
    const bool local = transaction.local();
    Send({{"gtrid", local ? "" : transaction.gtrid()},
          {"context", one_phase || local ? "" : transaction.context().ToString()}});
    return ServeBody();
  }

  std::string ServeUnnamedBody() {
    Send({{"gtrid", ""}, {"context", ""}});
    return ServeBody();
  }

  std::string ServeBody() {
    while (!is_child_) {
      const Json command = Receive();
      if (command.at("op") == "return") return command.at("value");
      if (command.at("op") == "throw") throw std::runtime_error("the body failed");
      if (command.at("op") == "rethrow") std::rethrow_exception(last_error_);
      Serve(command);
    }
    return {};
  }

  Json InNestedScope() {
    NestedScope nested = Unwrap(scope_->Nest());
    ServeUnnamedBody();
    Unwrap(nested.Commit());
    return ValueReply();
  }

  Json InScope(const Json& command) {
    if (scope_ != nullptr) return InNestedScope();
    Scope scope =
        client_.BeginScope({.timeout = std::chrono::milliseconds(command.value("timeout_ms", 0))});
    scope_ = &scope;
    branches_.clear();
    std::exception_ptr error;
    try {
      command.value("local_first", false) ? ServeUnnamedBody() : Body(Running());
    } catch (const std::exception&) {
      error = std::current_exception();
    }
    scope_ = nullptr;
    transaction_ = nullptr;
    if (error) std::rethrow_exception(error);  // The destructor of the scope rolls back.
    return ToReply(scope.Commit());
  }

  // Promotes a scope.
  Transaction& Running() { return scope_ != nullptr ? *Unwrap(scope_->Promote()) : *transaction_; }
  bool InBody() const { return scope_ != nullptr || transaction_ != nullptr; }

  Json Transact(const Json& command) {
    BeginOptions options{.timeout = std::chrono::milliseconds(command.value("timeout_ms", 0)),
                         .client_key = command.value("key", ""),
                         .traceparent = command.value("traceparent", ""),
                         .one_phase = command.value("one_phase", false),
                         .local_first = command.value("local_first", false)};
    if (command.value("protocol", "") == "3pc") options.protocol = Protocol::kThreePhase;
    if (command.value("protocol", "") == "parallel") options.protocol = Protocol::kParallel;
    if (command.value("serializable", false))
      options.isolation = TransactionIsolation::kSerializable;
    for (const Json& resource : command.value("resources", Json::array())) {
      options.isolation = TransactionIsolation::kSnapshot;
      options.branches.push_back({.resource = resource});
    }
    const bool lazily = options.local_first && !command.contains("key") &&
                        options.isolation == TransactionIsolation::kNone;
    for (const Json& resource : command.value("own", Json::array())) {
      if (!lazily) options.branches.push_back({resource, connections_.Session(resource)});
    }
    const auto body = [&](Transaction& transaction) {
      if (lazily) unused_ = command.value("own", std::set<std::string>());
      Body(transaction, options.one_phase);
      return Ok();
    };
    const RunResult result = client_.Run(
        options, body, command.value("retry", false) ? kPatience : std::chrono::milliseconds(0));
    if (is_child_) std::exit(0);  // NOLINT(concurrency-mt-unsafe): exit handlers are under test.
    unused_.clear();
    transaction_ = nullptr;
    return ToReply(result);
  }

  Json Batch(const Json& command) {
    std::vector<BatchStatement> statements;
    for (const Json& one : command.at("statements"))
      statements.push_back({one.at("resource"), ToStatement(one)});
    const BatchResult result = client_.Batch(
        statements,
        {.client_key = command.value("key", ""), .traceparent = command.value("traceparent", "")});
    Json reply = ToReply(result);
    for (const ResultSet& one : result.results) reply["value"].push_back(one.rows_affected);
    return reply;
  }

  Json Join(const Json& command) {
    const JoinResult result = client_.RunJoin(
        Unwrap(TransactionContext::Parse(command.at("context").get<std::string>())),
        {.key = command.value("key", ""),
         .label = command.value("label", ""),
         .fingerprint = command.value("fingerprint", ""),
         // `work_ms` limits the wait for a key, but may be too short for a call.
         .retry_for = command.contains("key") ? patience_ : kPatience},
        [&](Transaction& transaction) -> Result<std::string> {
          for (const Json& own : command.at("own")) {
            EnlistOptions options;
            borrowed_ = pool_.Borrow(&options);
            Unwrap(transaction.Enlist(AgentOf(own), own, Current().Session(own), options));
          }
          return Body(transaction);
        });
    transaction_ = nullptr;
    borrowed_ = nullptr;
    return ToReply(result);
  }

  Connections& Current() { return borrowed_ != nullptr ? *borrowed_ : connections_; }

  void Fork(const Json& command) {
    if (const pid_t child = fork(); child != 0) {
      int status = -1;
      waitpid(child, &status, 0);
      return Send(ValueReply(status));
    }
    is_child_ = true;
    Send(ToReply(client_.Run({}, [&](Transaction& transaction) {
      const std::string resource = command.at("resource");
      return transaction.Open(AgentOf(resource), resource, {.statements = {ToStatement(command)}})
          .status();
    })));
  }

  const Agent& AgentOf(const std::string& resource) const {
    if (agents_.empty()) return learned_;
    return agents_.at(agents_.contains(resource) ? resource : kPostgres);
  }

  Branch BranchOf(const std::string& resource) {
    if (!branches_.contains(resource)) {
      auto branch = Running().Open(AgentOf(resource), resource);
      if (!branch.ok() && branch.error().retryable()) throw Retryable(branch.status().message());
      branches_.emplace(resource, Unwrap(std::move(branch)));
    }
    return branches_.at(resource);
  }

  // The commands that name a resource.
  Json Work(const std::string& op, const Json& command) {
    const std::string resource = command.at("resource");
    const std::string text = command.value("sql", "");
    if (op == "query" && unused_.erase(resource) > 0)
      Unwrap(transaction_->Enlist(AgentOf(resource), resource, connections_.Session(resource)));
    if (scope_ != nullptr && (op == "query" || op == "nested" || op == "spawn"))
      Unwrap(scope_->Use(resource, connections_.Session(resource)));
    if (command.contains("parameters"))
      return connections_.RunWith(resource, text, command.at("parameters").at(0));
    if (op == "query") return Current().Run(resource, text, InBody());
    if (op == "bypass") return connections_.Run(resource, text, false);
    if (op == "outside") return pool_.Spare().Run(resource, text, false);
    if (op == "second_pool") {
      Unwrap(scope_->Use(resource, pool_.Spare().Session(resource)));
      return pool_.Spare().Run(resource, text, true);
    }
    if (op == "result_sets") return ResultSets(BranchOf(resource), text, command.at("way"));
    Json value;
    if (op == "execute") {
      value = Unwrap(BranchOf(resource).Run({ToStatement(command)})).at(0).rows_affected;
    } else if (op == "batch") {
      std::vector<Statement> statements;
      for (const Json& one : command.at("statements")) statements.push_back(ToStatement(one));
      for (const ResultSet& one : Unwrap(BranchOf(resource).Run(statements)))
        value.push_back(one.rows_affected);
    } else if (op == "bad_parameter") {
      Unwrap(BranchOf(resource).Execute("SELECT $1::text", "not UTF-8: \xff"));
    } else if (op == "start") {
      running_ = std::async(std::launch::async, [branch = BranchOf(resource), text]() mutable {
        (void)branch.Execute(text);
      });
    } else if (op == "end_locally") {
      connections_.EndLocally(resource, command.at("commit"));
    } else if (op == "nested") {
      connections_.Nested(resource, text, command.at("commit"));
    } else if (op == "local") {
      connections_.Run(resource, "BEGIN", false);
      ServeUnnamedBody();
      connections_.Run(resource, "ROLLBACK", false);
    } else if (op == "spawn") {
      task_ = connections_.Task(resource);
    } else {
      std::abort();
    }
    return value;
  }

  Json Call(const std::string& op, const Json& command) {
    Json value;
    if (op == "in_task") {
      task_(command.at("sql"));
    } else if (op == "lock") {
      const LockOptions options{.wait = std::chrono::milliseconds(command.value("wait_ms", 0)),
                                .shared = command.value("shared", false)};
      if (InBody()) return Unwrap(Running().Lock(command.at("name"), options));
      lock_ = std::make_unique<NamedLock>(Unwrap(client_.Lock(command.at("name"), options)));
      value = lock_->token();
    } else if (op == "context") {
      const TransactionContext context = Running().context();
      if (const auto failure = Running().failure())
        throw std::runtime_error(failure->status.message());
      value = context.ToString();
    } else if (op == "held") {
      value = lock_->held();
    } else if (op == "unlock") {
      lock_.reset();
    } else if (op == "ask") {
      const ResultSet answer =
          Unwrap(client_.Ask(command.at("sql"), {.resources = command.at("resources"),
                                                 .reduce = command.at("reduce"),
                                                 .limit = kPatience}));
      for (const Row& row : answer.rows) value.push_back(Unwrap(row.back().AsText()));
    } else if (op == "outcome") {
      value = OutcomeName(client_.Resolve(command.at("gtrid"), kPatience).outcome);
    } else {
      std::abort();
    }
    return value;
  }

  const bool uses_scopes_;
  const std::chrono::milliseconds patience_;
  const ClientOptions options_;
  Pool pool_;
  Client client_;
  Connections connections_;
  Connections* borrowed_ = nullptr;  // By the running join.
  std::map<std::string, Agent> agents_;
  const Agent learned_ = Unwrap(client_.Agents({.retry_for = patience_}));
  Transaction* transaction_ = nullptr;
  Scope* scope_ = nullptr;
  std::map<std::string, Branch> branches_;
  std::set<std::string> unused_;  // Own connections that are enlisted at their first query.
  std::function<void(const std::string&)> task_;
  std::future<void> running_;
  std::unique_ptr<NamedLock> lock_;
  std::exception_ptr last_error_;
  bool is_child_ = false;
};

void ServeAll(bool uses_scopes) {
  for (std::unique_ptr<Driver> driver;;) {
    const Json command = Receive();
    if (driver && command.at("op") != "connect") {
      driver->Serve(command);
    } else {
      try {
        driver = std::make_unique<Driver>(command, uses_scopes);
        Send(ValueReply());
      } catch (const std::exception& error) {
        Send(ErrorReply("other", error.what()));
      }
    }
  }
}

}  // namespace
}  // namespace assent::client

int main(int argc, char** argv) {
  try {
    assent::client::ServeAll(argc > 1 && std::string_view(argv[1]) == "scope");
  } catch (const std::exception& error) {
    std::cerr << "conformance_driver: " << error.what() << '\n';
  }
  return 1;
}

#include "adapters/postgres/connection/connection.h"

#include <libpq-fe.h>
#include <poll.h>

#include <cerrno>
#include <charconv>
#include <cstdlib>
#include <sstream>
#include <string_view>
#include <system_error>
#include <thread>
#include <utility>

#include "adapters/common/current_server.h"
#include "adapters/postgres/sql/classify.h"
#include "adapters/postgres/sql/wal_access.h"

namespace assent::adapters::postgres {
namespace {

using std::chrono::milliseconds;

// Added to timeouts, so that a responsive server ends most statements by its own timeout before the
// adapter cancels them. It is also the time that the server has to respond to a cancel request.
constexpr milliseconds kGrace{1'000};

milliseconds WithGrace(milliseconds limit) { return limit.count() == 0 ? limit : limit + kGrace; }

std::string WithoutLineEnds(std::string_view text) {
  std::string line;
  for (char c : text) line += c == '\n' || c == '\t' ? ' ' : c;
  while (!line.empty() && line.back() == ' ') line.pop_back();
  return line;
}

// libpq's error for a refused connection, as one line. Omits locations in the server's source code
// ("LOCATION:  auth_failed, auth.c:329"; the label is translated).
std::string RefusalOf(PGconn* connection) {
  std::string text;
  std::istringstream lines(PQerrorMessage(connection));
  for (std::string line; std::getline(lines, line);) {
    const size_t place = line.find(".c:");
    const bool is_place =
        place != line.npos && line.find_first_not_of("0123456789", place + 3) == line.npos;
    if (!is_place) text += line + " ";
  }
  return WithoutLineEnds(text);
}

// Calls poll(2), and returns false on timeout. A limit of 0 means no timeout.
bool Poll(int socket, bool to_write, milliseconds limit) {
  pollfd wait{.fd = socket, .events = static_cast<short>(POLLIN | (to_write ? POLLOUT : 0))};
  const int timeout = limit.count() == 0 ? -1 : static_cast<int>(limit.count());
  int ready = 0;
  do {
    ready = poll(&wait, 1, timeout);
  } while (ready < 0 && errno == EINTR);
  return ready != 0;
}

// Connects asynchronously, because PQconnectdb can't be made to report SQLSTATEs. After a timeout
// it falls back to PQconnectdb, which applies the timeout to each address of the host separately.
PGconn* Connect(const std::string& text, milliseconds limit) {
  const auto deadline = std::chrono::steady_clock::now() + limit;
  PGconn* connection = PQconnectStart(text.c_str());
  PQsetErrorVerbosity(connection, PQERRORS_VERBOSE);
  // Otherwise libpq would print login warnings to stderr, interleaved with the log.
  PQsetNoticeProcessor(
      connection, [](void*, const char*) {}, nullptr);
  // PQconnectStart can fail immediately if no server is listening.
  auto state =
      PQstatus(connection) == CONNECTION_BAD ? PGRES_POLLING_FAILED : PGRES_POLLING_WRITING;
  while (state == PGRES_POLLING_READING || state == PGRES_POLLING_WRITING) {
    const auto left = std::chrono::ceil<milliseconds>(deadline - std::chrono::steady_clock::now());
    if (left.count() <= 0 || !Poll(PQsocket(connection), state == PGRES_POLLING_WRITING, left)) {
      PQfinish(connection);
      return PQconnectdb(text.c_str());
    }
    state = PQconnectPoll(connection);
  }
  PQsetErrorVerbosity(connection, PQERRORS_DEFAULT);
  return connection;
}

// Signals that PQcancel has returned.
struct CancelAnswer {
  Mutex mutex;
  CondVar changed;
  bool came GUARDED_BY(mutex) = false;
};

// `reports` points to the connection's Connection::Reports. Every notice names the server function
// that raised it, regardless of the verbosity.
void OnNotice(void* reports, const PGresult* notice) {
  const char* field = PQresultErrorField(notice, PG_DIAG_SOURCE_FUNCTION);
  const std::string_view source = field == nullptr ? "" : field;
  auto& heard = *static_cast<Connection::Reports*>(reports);
  if (source == "Async_Notify" || source == "Async_Listen") heard.notified = true;
  if (source == "SyncRepWaitForLSN") heard.unreplicated = true;
}

}  // namespace

WorkError Failure::ToWorkError() const {
  return {.cause = lost ? Cause::kConnectionLost : CauseOfStatement(code, message),
          .code = code,
          .detail = message,
          .session_lost = lost};
}

std::string Failure::Text() const { return code.empty() ? message : message + " (" + code + ")"; }

void Connection::Close::operator()(pg_conn* connection) const { PQfinish(connection); }

Connection::Connection(const ConnectOptions& options, Purpose purpose)
    : options_(options),
      purpose_(purpose),
      limit_(WithGrace(purpose == Purpose::kWork ? options.statement_timeout
                                                 : options.finish_timeout)) {}

Connection::~Connection() { Drop(); }

std::variant<std::unique_ptr<Connection>, WorkError> Connection::Open(const ConnectOptions& options,
                                                                      Purpose purpose) {
  std::string where = "connect to PostgreSQL at " + options.host + ", database " +
                      options.database + ", as " + options.user + ": ";
  if (!options.tls_ca_file.empty() && options.host.starts_with('/')) {
    // libpq ignores sslmode on a unix socket, and would silently connect without TLS.
    return WorkError{
        .cause = Cause::kConfiguration,
        .detail = where + "TLS is requested (CA file " + options.tls_ca_file +
                  "), but a unix socket does not support it: use a TCP host, or remove the CA file",
        .session_lost = true};
  }
  std::unique_ptr<Connection> opened(new Connection(options, purpose));
  opened->connection_.reset(Connect(ConnectionText(options, purpose), options.connect_timeout));
  PGconn* connection = opened->connection_.get();
  if (PQstatus(connection) != CONNECTION_OK) {
    std::string message = RefusalOf(connection);
    return WorkError{
        .cause = CauseOfConnect(message), .detail = where + message, .session_lost = true};
  }
  PQsetNoticeReceiver(connection, &OnNotice, &opened->reports_);
  PQsetnonblocking(connection, 1);
  {
    MutexLock lock(opened->mutex_);
    opened->cancel_ = std::shared_ptr<PGcancel>(PQgetCancel(connection), &PQfreeCancel);
  }
  auto settled = opened->Run(SettingsText(options, purpose) +
                             "; SELECT pg_catalog.pg_backend_pid(), (EXTRACT(epoch FROM "
                             "pg_catalog.pg_postmaster_start_time()) * 1000000)::int8, " +
                             MayTryWalSql() + ", NOT pg_catalog.pg_is_in_recovery(), " +
                             (purpose == Purpose::kWork ? EnableConnectionCheckSql() : "false"));
  if (auto* failure = std::get_if<Failure>(&settled)) {
    return WorkError{.cause = Cause::kUnavailable,
                     .code = failure->code,
                     .detail = where + failure->Text(),
                     .session_lost = true};
  }
  opened->backend_ = static_cast<int>(std::get<PgResult>(settled).Number(0, 0));
  opened->server_start_ = std::get<PgResult>(settled).Text(0, 1);
  opened->reads_wal_ = std::get<PgResult>(settled).IsTrue(0, 2);
  opened->connection_check_ = std::get<PgResult>(settled).IsTrue(0, 4);
  opened->behind_pooler_ = opened->backend_ != PQbackendPID(connection);
  if (options.current_server != nullptr) {
    opened->generation_ =
        options.current_server->Reached(std::string(std::get<PgResult>(settled).Text(0, 1)),
                                        std::get<PgResult>(settled).IsTrue(0, 3), opened->opened_);
  }
  return opened;
}

bool Connection::superseded() const {
  return generation_ && !options_.current_server->IsCurrent(*generation_);
}

bool Connection::WaitsForStandby() const {
  auto asked = Open(options_, Purpose::kFinish);
  if (std::holds_alternative<WorkError>(asked)) return true;  // The server is unavailable.
  if (superseded()) return true;                              // Its standby may have taken over.
  auto answer = std::get<std::unique_ptr<Connection>>(asked)->Run(
      "SELECT FROM pg_catalog.pg_stat_activity WHERE wait_event = 'SyncRep' AND pid = " +
      std::to_string(backend_));
  const auto* found = std::get_if<PgResult>(&answer);
  return found == nullptr || found->rows() > 0;
}

bool Connection::Await(WaitPolicy wait_policy) {
  PGconn* connection = connection_.get();
  const bool limited = wait_policy == WaitPolicy::kLimited;
  milliseconds limit = limited ? limit_ : options_.finish_timeout;
  bool cancelled = false;
  while (true) {
    const bool unsent = PQflush(connection) == 1;
    // PQgetResult will report the error.
    if (PQstatus(connection) != CONNECTION_OK) return true;
    if (!unsent && PQisBusy(connection) == 0) return true;
    if (Poll(PQsocket(connection), unsent, limit)) {
      if (PQconsumeInput(connection) == 0) return true;
    } else if (cancelled) {
      return false;
    } else if (limited || WaitsForStandby()) {
      SendCancel(kGrace);
      cancelled = true;
      limit = kGrace;
    }
  }
}

Answers Connection::Collect(int sent, WaitPolicy wait_policy, const TakeRow* take) {
  Answers answers;
  auto fail = [&](Failure failure) {
    if (!answers.failure) {
      answers.failure = std::move(failure);
    } else if (failure.lost) {
      answers.failure->lost = true;  // Keep the first message, which gives the cause.
    }
  };
  auto lose = [&](std::string_view message) {
    fail({.message = WithoutLineEnds(message), .lost = true});
  };
  if (sent == 0) lose(PQerrorMessage(connection_.get()));
  bool wanted = true;
  while (!answers.failure || !answers.failure->lost) {
    if (!Await(wait_policy)) {
      lose("the server does not respond, even to a cancel request");
      break;
    }
    PGresult* raw = PQgetResult(connection_.get());
    if (raw == nullptr) break;
    PgResult result(raw);
    switch (PQresultStatus(raw)) {
      case PGRES_SINGLE_TUPLE:
        if (wanted && !(*take)(result)) {
          wanted = false;
          SendCancel(kGrace);
        }
        break;
      case PGRES_COMMAND_OK:
      case PGRES_TUPLES_OK:
      case PGRES_EMPTY_QUERY:
        answers.results.push_back(std::move(result));
        break;
      case PGRES_COPY_IN:
      case PGRES_COPY_OUT:
      case PGRES_COPY_BOTH:
        lose("COPY streams are not supported");
        break;
      default:
        fail(FailureOf(raw));
    }
  }
  if (!answers.failure && answers.results.empty()) {
    lose("the server's response contains no result");
  }
  bool drop = answers.failure && answers.failure->lost;
  {
    MutexLock lock(mutex_);
    drop = drop || cancel_unconfirmed_;
  }
  if (drop) Drop();
  return answers;
}

Failure Connection::FailureOf(const pg_result* result) const {
  const char* code = PQresultErrorField(result, PG_DIAG_SQLSTATE);
  Failure failure{.code = code == nullptr ? "" : code,
                  .message = WithoutLineEnds(PQresultErrorMessage(result))};
  failure.lost = failure.code.empty() || EndsSession(failure.code) ||
                 PQstatus(connection_.get()) != CONNECTION_OK;
  return failure;
}

Outcome<PgResult> Connection::TakeOne(WaitPolicy wait_policy) {
  std::optional<Outcome<PgResult>> answer;
  while (true) {
    if (!Await(wait_policy)) {
      Drop();
      return Failure{.message = "the server does not respond, even to a cancel request",
                     .lost = true};
    }
    PGresult* raw = PQgetResult(connection_.get());
    if (raw == nullptr) break;
    PgResult result(raw);
    switch (PQresultStatus(raw)) {
      case PGRES_COMMAND_OK:
      case PGRES_TUPLES_OK:
      case PGRES_EMPTY_QUERY:
        answer = std::move(result);
        break;
      case PGRES_PIPELINE_ABORTED:
        answer = Failure{.message = "skipped because an earlier statement failed"};
        break;
      default: {
        Failure failure = FailureOf(raw);
        if (failure.lost) {
          Drop();
          return failure;
        }
        answer = std::move(failure);
      }
    }
  }
  if (answer) return *std::move(answer);
  Drop();
  return Failure{.message = "the server's response contains no result", .lost = true};
}

bool Connection::TakeSync() {
  return Await(WaitPolicy::kLimited) &&
         PgResult(PQgetResult(connection_.get())).is_end_of_pipeline();
}

void Connection::EndPipeline() {
  if (lost()) return;
  LeavePipeline(TakeSync());
}

void Connection::LeavePipeline(bool ended) {
  ended = ended && PQexitPipelineMode(connection_.get()) != 0;
  {
    MutexLock lock(mutex_);  // A cancel in progress must not interrupt the next statement.
    ended = ended && !cancel_unconfirmed_;
  }
  if (!ended) Drop();
}

std::vector<Outcome<PgResult>> Connection::RunEach(const std::vector<std::string>& statements) {
  if (!lost()) {
    PGconn* connection = connection_.get();
    bool sent = PQenterPipelineMode(connection) != 0;
    for (const std::string& sql : statements) {
      sent = sent &&
             PQsendQueryParams(connection, sql.c_str(), 0, nullptr, nullptr, nullptr, nullptr,
                               /*resultFormat=*/0) != 0 &&
             PQpipelineSync(connection) != 0;
    }
    if (!sent) Drop();
  }
  std::vector<Outcome<PgResult>> answers;
  bool ended = true;
  for (size_t i = 0; i < statements.size(); ++i) {
    if (lost()) {
      answers.emplace_back(Failure{.message = "the connection was lost", .lost = true});
      continue;
    }
    answers.push_back(TakeOne(WaitPolicy::kLimited));
    ended = !lost() && TakeSync();
    if (!ended) Drop();
  }
  if (!lost()) LeavePipeline(ended);
  return answers;
}

Answers Connection::Simple(const std::string& sql, WaitPolicy wait_policy) {
  if (lost()) {
    return {.failure = Failure{.message = "the connection is lost", .lost = true}};
  }
  return Collect(PQsendQuery(connection_.get(), sql.c_str()), wait_policy, nullptr);
}

Outcome<PgResult> Connection::Run(const std::string& sql) {
  Answers answers = RunAll(sql);
  if (answers.failure) return *std::move(answers.failure);
  return std::move(answers.results.back());
}

Outcome<PgResult> Connection::RunOne(const std::string& sql, const Parameters& parameters,
                                     const TakeRow& take) {
  if (lost()) return Failure{.message = "the connection is lost", .lost = true};
  const int sent = PQsendQueryParams(
      connection_.get(), sql.c_str(), static_cast<int>(parameters.texts().size()),
      parameters.types().data(), parameters.texts().data(), nullptr, nullptr, /*resultFormat=*/0);
  PQsetSingleRowMode(connection_.get());
  Answers answers = Collect(sent, WaitPolicy::kLimited, &take);
  if (answers.failure) return *std::move(answers.failure);
  return std::move(answers.results.back());
}

bool Connection::has_unread_input() const {
  pollfd socket{.fd = PQsocket(connection_.get()), .events = POLLIN};
  return ::poll(&socket, 1, 0) != 0;
}

bool Connection::defaults_to_read_only() const {
  const char* value = PQparameterStatus(connection_.get(), "default_transaction_read_only");
  return value != nullptr && std::string_view(value) == "on";
}

bool Connection::text_is_utf8() const {
  const char* encoding = PQparameterStatus(connection_.get(), "client_encoding");
  return encoding == nullptr || std::string_view(encoding) == "UTF8";
}

std::string FactsColumns(bool reads_wal) {
  const std::string columns =
      std::string(
          "current_setting('server_version_num')::int, pg_is_in_recovery(),"
          " (SELECT system_identifier FROM pg_control_system()),"
          " (SELECT oid FROM pg_database WHERE datname = current_database()), ") +
      kSynchronous;
  if (!reads_wal) {
    return columns +
           ", (EXTRACT(epoch FROM pg_postmaster_start_time()) * 1000000)::int8, NULL, NULL";
  }
  return columns +
         // The current timeline is the first 8 hexadecimal digits of the WAL file's name.
         ", CASE WHEN NOT pg_is_in_recovery() THEN "
         "left(pg_walfile_name(pg_current_wal_insert_lsn()), 8) END"
         ", CASE WHEN NOT pg_is_in_recovery() THEN pg_current_wal_insert_lsn() END,"
         // Excludes crash recovery, in which a server replays its own WAL but receives none.
         " CASE WHEN NOT pg_is_in_recovery() AND pg_last_wal_receive_lsn() IS NOT NULL"
         " THEN pg_last_wal_replay_lsn() END";
}

uint64_t LsnOf(std::string_view text) {
  const size_t slash = text.find('/');
  if (slash == std::string_view::npos) return 0;
  const auto half = [](std::string_view digits) {
    uint32_t number = 0;
    std::from_chars(digits.data(), digits.data() + digits.size(), number, 16);
    return uint64_t{number};
  };
  return half(text.substr(0, slash)) << 32 | half(text.substr(slash + 1));
}

ServerFacts FactsOf(const PgResult& result) {
  const uint32_t timeline =
      result.IsNull(0, 6)
          ? SubstituteTimeline(result.Text(0, 5))
          : static_cast<uint32_t>(std::strtoul(result.Text(0, 5).data(), nullptr, 16));
  return {
      .version = static_cast<int>(result.Number(0, 0)),
      .in_recovery = result.IsTrue(0, 1),
      .identity = {.system = std::string(result.Text(0, 2)),
                   .database = std::string(result.Text(0, 3))},
      .timeline = result.IsTrue(0, 1) ? 0 : timeline,
      .synchronous = result.IsTrue(0, 4),
      .written_to = LsnOf(result.Text(0, 6)),
      .took_over_at = result.IsNull(0, 7) ? std::nullopt : std::optional(LsnOf(result.Text(0, 7)))};
}

Outcome<ServerFacts> Connection::Facts() {
  auto answer = Run("SELECT " + FactsColumns(reads_wal_));
  if (auto* failure = std::get_if<Failure>(&answer);
      failure != nullptr && !failure->lost && reads_wal_ && IsFunctionRefused(failure->code)) {
    reads_wal_ = false;
    answer = Run("SELECT " + FactsColumns(reads_wal_));
  }
  if (auto* failure = std::get_if<Failure>(&answer)) return *failure;
  return FactsOf(std::get<PgResult>(answer));
}

bool Connection::IsSynchronous() {
  const auto answer = Run(std::string("SELECT ") + kSynchronous);
  const auto* told = std::get_if<PgResult>(&answer);
  return told != nullptr && told->IsTrue(0, 0);
}

void Connection::Cancel() { SendCancel(options_.connect_timeout); }

// PQcancel has no timeout, so it runs on a detached thread that can be abandoned.
void Connection::SendCancel(milliseconds limit) {
  MutexLock lock(mutex_);
  if (cancel_ == nullptr) return;
  auto answer = std::make_shared<CancelAnswer>();
  try {
    std::thread([answer, cancel = cancel_] {
      char error[256];
      PQcancel(cancel.get(), error, sizeof(error));  // Best effort.
      MutexLock done(answer->mutex);
      answer->came = true;
      answer->changed.NotifyAll();
    }).detach();
  } catch (const std::system_error&) {
    return;  // No thread could be started. The statement's own timeouts still apply.
  }
  const auto deadline = std::chrono::steady_clock::now() + limit;
  MutexLock wait(answer->mutex);
  while (!answer->came) {
    if (answer->changed.WaitUntil(answer->mutex, deadline)) continue;
    cancel_unconfirmed_ = !answer->came;
    return;
  }
}

void Connection::Drop() {
  {
    MutexLock lock(mutex_);
    cancel_.reset();
  }
  connection_.reset();
}

}  // namespace assent::adapters::postgres

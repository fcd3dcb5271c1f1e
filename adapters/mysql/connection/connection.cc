#include "adapters/mysql/connection/connection.h"

#include <mysql.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <cstdarg>
#include <cstdint>
#include <filesystem>
#include <mutex>
#include <utility>

#include "adapters/common/current_server.h"
#include "adapters/mysql/connection/bundled_plugins.h"
#include "base/hex.h"

namespace assent::adapters::mysql {
namespace {

using std::chrono::milliseconds;

constexpr uint16_t kDefaultPort = 3306;

constexpr int kErAccessDenied = 1045;
constexpr int kErTlsFailed = 2026;
constexpr int kErTlsWanted = 3159;  // require_secure_transport is on.

unsigned WholeSeconds(milliseconds time) {
  return static_cast<unsigned>(std::max<int64_t>(1, (time.count() + 999) / 1000));
}

bool IsSocket(const ConnectOptions& options) { return options.host.starts_with('/'); }

// A directory stands for the socket in it with Debian's default name.
std::string SocketOf(const ConnectOptions& options) {
  std::error_code ignored;
  return options.host +
         (std::filesystem::is_directory(options.host, ignored) ? "/mysqld.sock" : "");
}

std::string HostOf(const ConnectOptions& options) {
  return options.host.empty() ? "127.0.0.1" : options.host;
}

uint16_t PortOf(const ConnectOptions& options) {
  return options.port == 0 ? kDefaultPort : options.port;
}

bool IsOnThisMachine(const ConnectOptions& options) {
  const std::string host = HostOf(options);
  return IsSocket(options) || host.starts_with("127.") || host == "localhost" || host == "::1" ||
         host == "[::1]";
}

// Empty if the URL does not have the parameter.
std::string UrlParameter(const ConnectOptions& options, const std::string& name) {
  const auto found = options.parameters.find(name);
  return found == options.parameters.end() ? "" : found->second;
}

// For messages.
std::string AddressOf(const ConnectOptions& options) {
  if (IsSocket(options)) return "unix://" + SocketOf(options);
  std::string host = HostOf(options);
  if (host.find(':') != std::string::npos && !host.starts_with('[')) host = "[" + host + "]";
  return "tcp://" + host + ":" + std::to_string(PortOf(options));
}

// The timeout for reads and writes on the socket.
milliseconds SocketTimeoutOf(const ConnectOptions& options, Purpose purpose) {
  if (purpose == Purpose::kFinish) return options.finish_timeout;
  // The server ends statements at statement_timeout (see session_timeouts.cc). A server that is
  // still silent finish_timeout later is presumed dead.
  if (options.statement_timeout > milliseconds(0)) {
    return options.statement_timeout + options.finish_timeout;
  }
  // No transaction, and so no statement, lasts longer (TransactionService.Begin). A host that
  // vanishes silently must not block a session forever.
  constexpr milliseconds kTransactionMax = std::chrono::hours(1);
  return kTransactionMax + options.finish_timeout;
}

SqlError ErrorOf(MYSQL* handle) {
  return {.number = static_cast<int>(mysql_errno(handle)),
          .state = mysql_sqlstate(handle),
          .message = mysql_error(handle)};
}

WorkError OpenError(const SqlError& error, const std::string& where) {
  WorkError work = ToWorkError(error, "connecting to " + where);
  // No connection was established, so report the server as unavailable.
  if (work.cause == Cause::kConnectionLost || work.cause == Cause::kStatementFailed) {
    work.cause = Cause::kUnavailable;
  }
  work.session_lost = true;
  return work;
}

std::string_view View(const MARIADB_CONST_STRING* text) { return {text->str, text->length}; }

// The library's callback for each reported change of session state. It receives either the name and
// value of a variable, or one string.
void NoteChange(void* data, enum_mariadb_status_info info, ...) {
  if (info != SESSION_TRACK_TYPE) return;
  Tracked& tracked = *static_cast<Tracked*>(data);
  va_list rest;
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wvarargs"  // The library gives the callback this type.
  va_start(rest, info);
#pragma GCC diagnostic pop
  const int type = va_arg(rest, int);
  const std::string_view first = View(va_arg(rest, const MARIADB_CONST_STRING*));
  if (type == SESSION_TRACK_SYSTEM_VARIABLES) {
    const std::string_view value = View(va_arg(rest, const MARIADB_CONST_STRING*));
    if (first == "character_set_client" || first == "character_set_results") {
      tracked.charset_changed = tracked.charset_changed || value != "utf8mb4";
    } else if (first == "last_gtid") {  // MariaDB.
      tracked.gtid = value;
    }
  } else if (type == SESSION_TRACK_GTIDS) {  // MySQL.
    tracked.gtid = first;
  } else if (type == SESSION_TRACK_TRANSACTION_STATE) {
    // One letter for each kind of access that the transaction has made, and '_' for the others.
    tracked.may_write_nontransactional = first.find('w') != std::string_view::npos;
  } else if (type == SESSION_TRACK_STATE_CHANGE || type == SESSION_TRACK_SCHEMA) {
    tracked.changed = true;
  }
  va_end(rest);
}

Row ReadRow(MYSQL_RES* result, MYSQL_ROW values) {
  const unsigned long* lengths = mysql_fetch_lengths(result);
  Row row;
  for (unsigned i = 0; i < mysql_num_fields(result); ++i) {
    // By length: XA RECOVER's data may hold NUL, though its column is declared as text.
    row.push_back(values[i] == nullptr ? std::nullopt
                                       : std::optional(std::string(values[i], lengths[i])));
  }
  return row;
}

}  // namespace

std::string Quoted(const std::string& name) {
  std::string quoted = "`";
  for (char c : name) quoted += c == '`' ? "``" : std::string(1, c);
  return quoted + "`";
}

void Connection::Close::operator()(st_mysql* handle) const { mysql_close(handle); }

Connection::~Connection() { statements_.Clear(); }

std::optional<SqlError> Connection::Connect(Purpose purpose, Tls tls) {
  static std::once_flag once;  // The library must be initialized before concurrent use.
  std::call_once(once, [] { mysql_library_init(0, nullptr, nullptr); });
  handle_.reset(mysql_init(nullptr));
  MYSQL* handle = handle_.get();
  if (handle == nullptr) return SqlError{.message = "out of memory"};

  const my_bool no = 0, yes = 1;
  const unsigned off = 0;
  const unsigned connect_seconds = WholeSeconds(options_.connect_timeout);
  const unsigned silence_seconds = WholeSeconds(SocketTimeoutOf(options_, purpose));
  mysql_options(handle, MYSQL_SET_CHARSET_NAME, "utf8mb4");
  static const std::string plugins = BundledPluginDirectory();
  if (!plugins.empty()) mysql_options(handle, MYSQL_PLUGIN_DIR, plugins.c_str());
  // An automatic reconnect would silently lose the old session's branch.
  mysql_options(handle, MYSQL_OPT_RECONNECT, &no);
  // LOAD DATA LOCAL would read files of this machine; the library allows it by default.
  mysql_options(handle, MYSQL_OPT_LOCAL_INFILE, &off);
  mysql_options(handle, MYSQL_OPT_CONNECT_TIMEOUT, &connect_seconds);
  mysql_options(handle, MYSQL_OPT_READ_TIMEOUT, &silence_seconds);
  mysql_options(handle, MYSQL_OPT_WRITE_TIMEOUT, &silence_seconds);
  // Set explicitly, because the library's defaults differ between versions.
  mysql_options(handle, MYSQL_OPT_SSL_ENFORCE, tls == Tls::kOff ? &no : &yes);
  mysql_options(handle, MYSQL_OPT_SSL_VERIFY_SERVER_CERT, tls == Tls::kVerified ? &yes : &no);
  if (tls == Tls::kVerified) mysql_options(handle, MYSQL_OPT_SSL_CA, options_.tls_ca_file.c_str());
  if (options_.parameters.contains("sslcert")) {
    mysql_options(handle, MYSQL_OPT_SSL_CERT, UrlParameter(options_, "sslcert").c_str());
    mysql_options(handle, MYSQL_OPT_SSL_KEY, UrlParameter(options_, "sslkey").c_str());
  }
  mysql_optionsv(handle, MARIADB_OPT_STATUS_CALLBACK, reinterpret_cast<void*>(NoteChange),
                 static_cast<void*>(&tracked_));
  const unsigned protocol = IsSocket(options_) ? MYSQL_PROTOCOL_SOCKET : MYSQL_PROTOCOL_TCP;
  mysql_options(handle, MYSQL_OPT_PROTOCOL, &protocol);  // Else "localhost" is a socket.

  // Count the rows that a statement matched, as PostgreSQL does, not those that it altered.
  unsigned long flags = CLIENT_FOUND_ROWS | CLIENT_MULTI_RESULTS;
  // For QueryEach. A finish session never runs application SQL.
  if (purpose == Purpose::kFinish) flags |= CLIENT_MULTI_STATEMENTS;
  const std::string socket = IsSocket(options_) ? SocketOf(options_) : "";
  const std::string host = HostOf(options_);
  const std::string password = options_.password.Get();
  if (mysql_real_connect(
          handle, IsSocket(options_) ? nullptr : host.c_str(), options_.user.c_str(),
          password.c_str(), options_.database.empty() ? nullptr : options_.database.c_str(),
          PortOf(options_), IsSocket(options_) ? socket.c_str() : nullptr, flags) != nullptr) {
    KeepAlive();
    return std::nullopt;
  }
  return ErrorOf(handle);
}

// Without a CA the server can't be verified, but TLS still prevents passive eavesdropping. Use it
// for a remote server that offers it, and for a local server that requires it.
std::optional<SqlError> Connection::ConnectNegotiatingTls(Purpose purpose) {
  const std::string mode = UrlParameter(options_, "sslmode");
  if (mode == "disable") return Connect(purpose, Tls::kOff);
  if (mode == "require") return Connect(purpose, Tls::kIfOffered);  // Open checks the result.
  const bool near =
      mode.empty() || IsSocket(options_) ? IsOnThisMachine(options_) : mode == "allow";
  auto first = Connect(purpose, near ? Tls::kOff : Tls::kIfOffered);
  if (!first) return std::nullopt;
  const bool offered = (handle_->server_capabilities & CLIENT_SSL) != 0;
  // If the account requires TLS, the server denies access without giving that reason.
  const bool asks_for_tls =
      near && offered && (first->number == kErTlsWanted || first->number == kErAccessDenied);
  // The server is so old that it shares no TLS version with the library.
  const bool has_none_in_common = !near && first->number == kErTlsFailed;
  if (!asks_for_tls && !has_none_in_common) return first;
  auto second = Connect(purpose, near ? Tls::kIfOffered : Tls::kOff);
  if (!second || second->number == first->number) return second;
  if (has_none_in_common) std::swap(first, second);
  // `first` is the error without TLS, `second` the one with it.
  first->message += "; and with TLS: " + TextOf(*second);
  return first;
}

std::variant<std::unique_ptr<Connection>, WorkError> Connection::Open(const ConnectOptions& options,
                                                                      Purpose purpose) {
  const std::string where = AddressOf(options) + " as user \"" + options.user + "\"";
  std::unique_ptr<Connection> connection(new Connection(options, purpose));
  const bool verified = !options.tls_ca_file.empty();
  auto error = verified ? connection->Connect(purpose, Tls::kVerified)
                        : connection->ConnectNegotiatingTls(purpose);
  if (error && verified && error->number == kErTlsFailed) {
    error->message += "; tls_ca_file must hold the CA that signed the server's certificate (" +
                      options.tls_ca_file + "), and the certificate must name the host " +
                      HostOf(options) + "; a server without certificate needs ssl_cert and ssl_key";
  }
  if (error) return OpenError(*error, where);
  const bool required = verified || UrlParameter(options, "sslmode") == "require";
  if (required && mysql_get_ssl_cipher(connection->handle_.get()) == nullptr) {
    return WorkError{.cause = Cause::kConfiguration,
                     .detail = "connecting to " + where +
                               (verified ? ": tls_ca_file" : ": sslmode=require") +
                               " is set but the connection is not encrypted; give the "
                               "server a certificate (ssl_cert, ssl_key)",
                     .session_lost = true};
  }
  if (auto failed = connection->SetUp()) return OpenError(*failed, where);
  if (options.current_server != nullptr) {
    connection->generation_ = options.current_server->Reached(
        connection->facts_.instance, connection->login_.writable, connection->opened_);
    connection->facts_.took_over_at = options.current_server->moved_at();
  }
  return connection;
}

std::optional<SqlError> Connection::SetUp() {
  auto login = ReadLogin(*this);
  if (auto* error = std::get_if<SqlError>(&login)) return std::move(*error);
  login_ = std::get<Login>(std::move(login));
  // sql_select_limit would truncate the results of the adapter's own queries.
  const auto limit = [this](const std::string& rows) {
    return login_.select_limit.empty() ? std::nullopt : Run("SET sql_select_limit = " + rows);
  };
  if (auto error = limit(kNoSelectLimit)) return error;
  auto facts = ReadFacts(*this);
  if (auto* error = std::get_if<SqlError>(&facts)) return std::move(*error);
  facts_ = std::get<ServerFacts>(std::move(facts));
  // MySQL converts parameters to a column's old type before it notices that the table has changed.
  keeps_statements_ = facts_.flavour == Flavour::kMariadb;
  if (purpose_ == Purpose::kWork) {
    if (auto error = limit(login_.select_limit)) return error;
    if (auto error = SetNames()) return error;
  }
  return EnableAutocommit();
}

std::optional<SqlError> Connection::SetNames() {
  return Run("SET NAMES utf8mb4" +
             (login_.collation.empty() ? "" : " COLLATE " + login_.collation));
}

bool Connection::superseded() const {
  return generation_ && !options_.current_server->IsCurrent(*generation_);
}

void Connection::KillQuery() const {
  auto opened = Open(options_, Purpose::kFinish);
  auto* other = std::get_if<std::unique_ptr<Connection>>(&opened);
  // On another server, the same id names an unrelated session.
  if (other == nullptr || (*other)->facts_.instance != facts_.instance) return;
  (void)(*other)->Run("KILL QUERY " + std::to_string(facts_.connection_id));
}

int Connection::socket() const { return mysql_get_socket(handle_.get()); }

void Connection::KeepAlive() {
  if (IsSocket(options_)) return;
  // These timeouts depend only on the peer's kernel, so a slow statement does not trigger them.
  const auto unheard = static_cast<int>(options_.finish_timeout.count());
  const int on = 1;
  ::setsockopt(socket(), SOL_SOCKET, SO_KEEPALIVE, &on, sizeof on);
  for (const auto& [option, value] :
       {std::pair(TCP_KEEPIDLE, 10), std::pair(TCP_KEEPINTVL, 5), std::pair(TCP_KEEPCNT, 4),
        std::pair(TCP_USER_TIMEOUT, unheard)}) {
    ::setsockopt(socket(), IPPROTO_TCP, option, &value, sizeof value);
  }
}

// mysql_ping would reset ROW_COUNT().
void Connection::Touch() {
  MYSQL* handle = Idle();
  if (handle == nullptr) return;
  (void)mysql_stat(handle);
  if (mysql_errno(handle) != 0) (void)Failed();
}

// The only unsolicited message from a server is that it is closing the session.
bool Connection::HasEnded() {
  MYSQL* handle = Idle();
  if (handle == nullptr) return true;
  char byte = 0;
  const ssize_t heard = ::recv(mysql_get_socket(handle), &byte, 1, MSG_PEEK | MSG_DONTWAIT);
  if (heard < 0 && (errno == EAGAIN || errno == EWOULDBLOCK || errno == EINTR)) return false;
  lost_ = true;
  return true;
}

SqlError Connection::MarkLostIfFatal(SqlError error) {
  if (MeansConnectionLost(error)) lost_ = true;
  return error;
}

SqlError Connection::Failed() {
  if (lost_ || handle_ == nullptr) {
    return SqlError{.number = 2006, .state = "HY000", .message = "the session is lost"};
  }
  return MarkLostIfFatal(ErrorOf(handle_.get()));
}

SqlError Connection::Failed(st_mysql_stmt* statement) {
  if (mysql_stmt_errno(statement) == 0) return Failed();
  return MarkLostIfFatal({.number = static_cast<int>(mysql_stmt_errno(statement)),
                          .state = mysql_stmt_sqlstate(statement),
                          .message = mysql_stmt_error(statement)});
}

st_mysql* Connection::Idle() {
  if (purpose_ == Purpose::kFinish && superseded()) lost_ = true;
  // After a failed write, as when closing a statement, the library has freed its buffers, and some
  // of its functions would still use them.
  if (socket() < 0) lost_ = true;
  if (std::exchange(posted_, false) && !lost_) {
    if (mysql_read_query_result(handle_.get()) != 0) {
      (void)Failed();
    } else {
      auto answers = ReadAnswers();
      // The rows of a compound statement are followed by its status.
      if (!std::holds_alternative<SqlError>(answers.back()))
        posted_answer_ = std::get<std::vector<Row>>(std::move(answers.front()));
    }
  }
  return lost_ ? nullptr : handle_.get();
}

void Connection::Post(const std::string& sql) {
  MYSQL* handle = Idle();
  posted_answer_.reset();
  if (handle == nullptr) return;
  posted_ = mysql_send_query(handle, sql.data(), sql.size()) == 0;
  if (!posted_) (void)Failed();
}

std::optional<std::vector<Row>> Connection::TakePosted() {
  (void)Idle();
  return std::exchange(posted_answer_, std::nullopt);
}

std::optional<SqlError> Connection::EnableAutocommit() {
  return facts_.autocommit ? std::nullopt : Run("SET autocommit = 1");
}

std::optional<SqlError> Connection::Renew() {
  (void)Idle();
  statements_.Clear();
  named_.clear();
  MYSQL* handle = Idle();
  if (handle == nullptr) return Failed();
  const std::string password = options_.password.Get();
  if (mysql_change_user(handle, options_.user.c_str(), password.c_str(),
                        options_.database.empty() ? nullptr : options_.database.c_str()) != 0) {
    SqlError error = Failed();
    lost_ = true;  // The session's user is now unknown.
    return error;
  }
  if (auto error = SetNames()) return error;
  if (auto error = EnableAutocommit()) return error;
  tracked_ = {};
  return std::nullopt;
}

std::optional<SqlError> Connection::Run(const std::string& sql) {
  auto result = Query(sql);
  if (auto* error = std::get_if<SqlError>(&result)) return *error;
  return std::nullopt;
}

std::optional<SqlError> Connection::Check(const std::string& sql) {
  MYSQL* handle = Idle();
  if (handle == nullptr) return Failed();
  const std::unique_ptr<MYSQL_STMT, decltype(&mysql_stmt_close)> statement(mysql_stmt_init(handle),
                                                                           mysql_stmt_close);
  if (statement == nullptr) return Failed();
  if (mysql_stmt_prepare(statement.get(), sql.data(), sql.size()) == 0) return std::nullopt;
  return Failed(statement.get());
}

std::optional<SqlError> Connection::PrepareAs(const std::string& name, const std::string& sql) {
  auto error = Run("PREPARE " + name + " FROM _utf8mb4 X'" + Hex(sql) + "'");
  if (!error) named_.insert(name);
  return error;
}

void Connection::Deallocate(const std::string& name) {
  if (named_.erase(name) > 0) (void)Run("DEALLOCATE PREPARE " + name);
}

void Connection::KeepPrepared(const std::string& name, const std::string& sql) {
  if (keeps_statements_ && !named_.contains(name)) {
    (void)PrepareAs(name, sql);
  }
}

std::string Connection::ExecuteOr(const std::string& name, const std::string& sql) const {
  return named_.contains(name) ? "EXECUTE " + name : sql;
}

void Connection::DisableStatementCache() {
  keeps_statements_ = false;
  (void)Idle();
  statements_.Clear();
  for (const std::string& name : std::set(named_)) Deallocate(name);
}

std::variant<std::vector<Row>, SqlError> Connection::Query(const std::string& sql) {
  auto answers = QueryEach({sql});
  return std::move(answers.back());
}

std::vector<std::variant<std::vector<Row>, SqlError>> Connection::QueryEach(
    const std::vector<std::string>& queries) {
  std::string all;
  for (const std::string& query : queries) all += (all.empty() ? "" : "; ") + query;
  MYSQL* handle = Idle();
  if (handle == nullptr || mysql_real_query(handle, all.data(), all.size()) != 0) {
    return {Failed()};
  }
  return ReadAnswers();
}

std::vector<std::variant<std::vector<Row>, SqlError>> Connection::ReadAnswers() {
  MYSQL* handle = handle_.get();
  std::vector<std::variant<std::vector<Row>, SqlError>> answers;
  int next = 0;
  do {
    std::vector<Row> rows;
    if (MYSQL_RES* result = mysql_store_result(handle); result != nullptr) {
      while (MYSQL_ROW row = mysql_fetch_row(result)) rows.push_back(ReadRow(result, row));
      mysql_free_result(result);
    } else if (mysql_field_count(handle) != 0) {
      answers.emplace_back(Failed());
      return answers;
    }
    answers.emplace_back(std::move(rows));
    next = mysql_next_result(handle);
  } while (next == 0);
  if (next > 0) answers.emplace_back(Failed());
  return answers;
}

}  // namespace assent::adapters::mysql

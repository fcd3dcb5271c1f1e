#include "adapters/mysql/connection/statement.h"

#include <mysql.h>

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "adapters/common/text.h"
#include "adapters/mysql/connection/limited_rows.h"
#include "adapters/mysql/sql/lexer.h"
#include "adapters/mysql/sql/screening.h"
#include "adapters/mysql/sql/typed_sql.h"
#include "adapters/mysql/sql/values.h"

namespace assent::adapters::mysql {
namespace {

constexpr int kErNotForPrepared = 1295;

bool IsQuery(std::string_view verb) {
  return IsOneOf(verb, {"SELECT", "WITH", "VALUES", "TABLE", "("});
}

bool ChangesRows(std::string_view verb) {
  return IsOneOf(verb, {"INSERT", "UPDATE", "DELETE", "REPLACE"});
}

// Whether a later execution of the prepared statement behaves like the first. MariaDB prepares it
// again when a table changes, but the library drops a result whose number of columns has changed.
// User variables may change their types.
bool MayStayPrepared(std::string_view sql) {
  if (sql.find('@') != std::string_view::npos) return false;
  Lexer lexer(sql);
  Token before;
  for (Token token = lexer.Next(); token.kind != Token::Kind::kEnd; token = lexer.Next()) {
    if (token.IsWord("TABLE") || (before.Is("*") && (token.Is(",") || token.IsWord("FROM"))))
      return false;
    before = token;
  }
  return true;
}

// Passes the rows of the first result set to the sink while it accepts them, and buffers the other
// result sets.
class Delivery {
 public:
  Delivery(RowSink& sink, const std::function<void()>& stop) : sink_(sink), stop_(stop) {}

  void Columns(std::vector<Column> columns) {
    if (++sets_ == 1) {
      Offered(sink_.Columns(std::move(columns)));
    } else if (takes_rows()) {
      more_.Columns(std::move(columns));
    }
  }
  // Only while takes_rows().
  void Row(std::vector<Value> row) {
    if (sets_ == 1) {
      ++rows_;
      Offered(sink_.Row(std::move(row)));
    } else {
      more_.Row(std::move(row));
    }
  }
  bool takes_rows() const { return wanted_ && more_.too_large().empty(); }
  bool wanted() const { return wanted_; }
  uint64_t rows() const { return rows_; }
  LimitedRows& more() { return more_; }

 private:
  void Offered(bool taken) {
    wanted_ = taken;
    if (!taken) stop_();
  }

  RowSink& sink_;
  const std::function<void()>& stop_;
  LimitedRows more_;
  size_t sets_ = 0;
  uint64_t rows_ = 0;
  bool wanted_ = true;
};

// Whether the error comes from the client library, and not from the server.
bool IsOfLibrary(const SqlError& error) {
  return error.number == 0 || (error.number >= 2000 && error.number < 3000);
}

// One execution of a statement. Each step returns whether it succeeded; `error_` has the failure.
class Run {
 public:
  Run(Connection& connection, const std::string& sql, const std::vector<Value>& parameters,
      RowSink& sink, const std::function<void()>& stop)
      : connection_(connection),
        sql_(sql),
        verb_(FirstWord(sql)),
        returning_(ChangesRows(verb_) && Mentions(sql, "returning")),
        parameters_(parameters),
        delivery_(sink, stop) {}

  std::variant<StatementSuccess, StatementFailure> RunToCompletion() {
    const bool changed_before = connection_.tracked().changed;
    const bool gives_values = IsQuery(verb_) || returning_ || verb_ == "CALL";
    if (parameters_.empty() && !gives_values) {
      (void)AsText();
    } else if (!AsPrepared() && parameters_.empty() && unprepared_ &&
               (error_.number == kErNotForPrepared || error_.number == kErTooManyPrepared)) {
      failed_ = unprepared_ = false;
      (void)AsText();
    }
    // A prepared statement keeps the default database, sql_mode and collation that it was prepared
    // with.
    const bool leaves_session = IsQuery(verb_) || ChangesRows(verb_) ||
                                IsOneOf(verb_, {"SAVEPOINT", "RELEASE", "ROLLBACK", "SHOW"});
    if (!leaves_session || connection_.tracked().changed != changed_before)
      connection_.statements().Clear();
    // A sink that rejected further rows may have caused the interruption.
    if (failed_ && !delivery_.wanted() && error_.number == kErQueryInterrupted) failed_ = false;
    if (failed_) {
      const bool took_effect = executed_ && IsOfLibrary(error_);
      return StatementFailure{
          .error = std::move(error_), .took_effect = took_effect, .unprepared = unprepared_};
    }
    StatementSuccess ran{.rows_affected = affected_,
                         .wanted = delivery_.wanted(),
                         .more_results = delivery_.more().TakeAll(),
                         .too_large = delivery_.more().too_large()};
    if (gave_rows_) ran.rows_affected = returning_ ? delivery_.rows() : 0;
    return ran;
  }

 private:
  bool Fail(SqlError error) {
    error_ = std::move(error);
    failed_ = true;
    return false;
  }

  // ---- As text --------------------------------------------------------------------------------

  bool AsText() {
    MYSQL* handle = connection_.Idle();
    if (handle == nullptr || mysql_real_query(handle, sql_.data(), sql_.size()) != 0) {
      return Fail(connection_.Failed());
    }
    executed_ = true;
    affected_ = mysql_affected_rows(handle);
    int next = 0;
    while (next == 0) {
      if (mysql_field_count(handle) != 0 && !ReadTextRows(handle)) return false;
      next = mysql_next_result(handle);
    }
    return next < 0 || Fail(connection_.Failed());
  }

  bool ReadTextRows(MYSQL* handle) {
    const std::unique_ptr<MYSQL_RES, void (*)(MYSQL_RES*)> result(mysql_use_result(handle),
                                                                  mysql_free_result);
    if (!result) return Fail(connection_.Failed());
    const unsigned count = mysql_num_fields(result.get());
    const auto form = FormOf(mysql_fetch_fields(result.get()), count);
    Begin(mysql_fetch_fields(result.get()), count);
    while (MYSQL_ROW values = mysql_fetch_row(result.get())) {
      if (!delivery_.takes_rows()) continue;
      const unsigned long* lengths = mysql_fetch_lengths(result.get());
      std::vector<Value> row(count);
      for (unsigned i = 0; i < count; ++i) {
        if (values[i] != nullptr) row[i] = ReadText(form[i], {values[i], lengths[i]});
      }
      delivery_.Row(std::move(row));
    }
    return mysql_errno(handle) == 0 || Fail(connection_.Failed());
  }

  void Begin(const MYSQL_FIELD* fields, unsigned count) {
    gave_rows_ = true;
    delivery_.Columns(ColumnsOf(fields, count));
  }

  // ---- Prepared -------------------------------------------------------------------------------

  bool AsPrepared() {
    auto made = Binding::Make(sql_, parameters_);
    if (auto* why = std::get_if<std::string>(&made)) return Fail({.message = std::move(*why)});
    auto& binding = std::get<Binding>(made);
    // The parameter types are part of the key, so that a statement never runs with types other than
    // those it was planned for.
    std::string key = binding.types() + ' ' + sql_;
    const bool keep = (IsQuery(verb_) || ChangesRows(verb_)) && !returning_;
    PreparedStatement statement = keep ? connection_.statements().Take(key) : nullptr;
    const bool kept = statement != nullptr;
    if (!kept && !Prepare(binding, &statement)) return false;
    if (!Execute(statement.get(), binding)) {
      if (!kept || error_.number != kErPrepareAgain) return false;  // Otherwise it has not run.
      statement.reset();
      failed_ = false;
      if (!Prepare(binding, &statement) || !Execute(statement.get(), binding)) return false;
    }
    if (!ReadResults(statement.get())) return false;
    if (keep && !connection_.lost() && connection_.keeps_statements() &&
        (kept || MayStayPrepared(sql_))) {
      connection_.statements().Keep(std::move(key), std::move(statement),
                                    parameters_.empty() && !kept);
    }
    return true;
  }

  bool Prepare(const Binding& binding, PreparedStatement* statement) {
    unprepared_ = true;
    MYSQL* handle = connection_.Idle();
    if (handle == nullptr) return Fail(connection_.Failed());
    statement->reset(mysql_stmt_init(handle));
    if (*statement == nullptr) return Fail(connection_.Failed());
    const std::string sql =
        connection_.facts().logs_statements ? TypedSql(sql_, binding.types()) : sql_;
    if (mysql_stmt_prepare(statement->get(), sql.data(), sql.size()) != 0) {
      return Fail(connection_.Failed(statement->get()));
    }
    const unsigned long wanted = mysql_stmt_param_count(statement->get());
    if (wanted != parameters_.size()) {
      return Fail({.message = "the statement has " + std::to_string(wanted) +
                              " placeholders, but " + std::to_string(parameters_.size()) +
                              " parameters were given"});
    }
    if (const MYSQL_FIELD* field = UnreadableOf(statement->get())) {
      return Fail({.number = kErNotForPrepared,
                   .state = "HY000",
                   .message = std::string("the column ") + field->name +
                              " has a type that can't be read together with parameters: select it "
                              "as text or bytes, such as VECTOR_TO_STRING(...) or HEX(...)"});
    }
    return true;
  }

  // A column that the library can only read as text.
  static const MYSQL_FIELD* UnreadableOf(MYSQL_STMT* statement) {
    const MYSQL_FIELD* fields = mariadb_stmt_fetch_fields(statement);
    for (unsigned i = 0; fields != nullptr && i < mysql_stmt_field_count(statement); ++i) {
      if (fields[i].type == kVector) return &fields[i];
    }
    return nullptr;
  }

  bool Execute(MYSQL_STMT* statement, Binding& binding) {
    unprepared_ = false;
    MYSQL* handle = connection_.Idle();
    if (handle == nullptr) return Fail(connection_.Failed());
    mysql_stmt_attr_set(statement, STMT_ATTR_CB_USER_DATA, &reading_);
    mysql_stmt_attr_set(statement, STMT_ATTR_CB_RESULT, reinterpret_cast<const void*>(TakeValue));
    if ((binding.size() != 0 && mysql_stmt_bind_param(statement, binding.data()) != 0) ||
        mysql_stmt_execute(statement) != 0) {
      return Fail(connection_.Failed(statement));
    }
    executed_ = true;
    affected_ = mysql_stmt_affected_rows(statement);
    return true;
  }

  bool ReadResults(MYSQL_STMT* statement) {
    while (true) {
      if (mysql_stmt_field_count(statement) != 0 && !ReadRows(statement)) return false;
      if (mysql_stmt_more_results(statement) == 0) return true;
      if (mysql_stmt_next_result(statement) > 0) return Fail(connection_.Failed(statement));
    }
  }

  bool ReadRows(MYSQL_STMT* statement) {
    // The connection has this result's metadata; the statement may still have older columns.
    const MYSQL* handle = connection_.Idle();
    reading_.form = FormOf(handle->fields, handle->field_count);
    Begin(handle->fields, handle->field_count);
    while (true) {
      reading_.wanted = delivery_.takes_rows();
      if (reading_.wanted) reading_.row.assign(reading_.form.size(), std::monostate{});
      const int fetched = mysql_stmt_fetch(statement);
      if (fetched == MYSQL_NO_DATA) return true;
      if (fetched != 0) return Fail(connection_.Failed(statement));
      if (reading_.wanted) delivery_.Row(std::move(reading_.row));
    }
  }

  struct Reading {
    std::vector<ResultColumn> form;
    std::vector<Value> row;
    bool wanted = true;
  };
  // The library's callback for each value. A null `at` means NULL.
  static void TakeValue(void* data, unsigned column, unsigned char** at) {
    auto& reading = *static_cast<Reading*>(data);
    if (at == nullptr) return;
    const unsigned char* from = *at;
    if (reading.wanted) {
      reading.row[column] = ReadBinary(reading.form[column], &from);
    } else {
      SkipBinary(reading.form[column], &from);
    }
    *at += from - *at;
  }

  Connection& connection_;
  const std::string& sql_;
  const std::string verb_;
  const bool returning_;
  const std::vector<Value>& parameters_;
  Delivery delivery_;
  Reading reading_;
  bool unprepared_ = false;
  bool executed_ = false;
  bool gave_rows_ = false;
  uint64_t affected_ = 0;
  bool failed_ = false;
  SqlError error_;  // If it failed.
};

}  // namespace

bool OnlyReads(std::string_view sql) { return IsQuery(FirstWord(sql)); }

bool OnlyChanges(std::string_view sql) {
  return ChangesRows(FirstWord(sql)) && !Mentions(sql, "returning");
}

std::variant<StatementSuccess, StatementFailure> RunStatement(Connection& connection,
                                                              const std::string& sql,
                                                              const std::vector<Value>& parameters,
                                                              RowSink& sink,
                                                              const std::function<void()>& stop) {
  return Run(connection, sql, parameters, sink, stop).RunToCompletion();
}

}  // namespace assent::adapters::mysql

#include "adapters/mysql/branch/routine.h"

#include <mysql.h>

#include <array>
#include <charconv>
#include <string_view>
#include <utility>
#include <variant>

#include "adapters/mysql/replication/primary.h"
#include "adapters/mysql/sql/typed_sql.h"
#include "adapters/mysql/sql/values.h"
#include "base/concat.h"

namespace assent::adapters::mysql {
namespace {

// A routine returns one string, even when it fails: kBegan, then a space and the row count for each
// successful statement, and kEnded if nothing failed.
constexpr std::string_view kBegan = "b";
constexpr std::string_view kEnded = ".";
constexpr size_t kProgressBytesMax = 512;

// The slow query log shows only the compound statement, so each part is described in a comment.
std::string CommentOn(std::string_view sql) {
  constexpr size_t kShownMax = 120;
  constexpr std::string_view kHarmless = "_.,=<>+-()?`";
  std::string shown(sql.substr(0, kShownMax));
  for (char& c : shown) {
    const bool word = (c >= '0' && c <= '9') || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
    if (!word && kHarmless.find(c) == std::string_view::npos) c = ' ';
  }
  return "/* " + shown + " */ ";
}

std::string CompoundOf(const std::vector<std::string>& names,
                       const std::vector<Statement>& statements, size_t verbs) {
  std::string sql =
      Concat({"BEGIN NOT ATOMIC DECLARE told VARCHAR(", std::to_string(kProgressBytesMax),
              ") CHARACTER SET ascii DEFAULT ''; "
              "DECLARE EXIT HANDLER FOR SQLEXCEPTION BEGIN SELECT told; RESIGNAL; END; "
              "EXECUTE IMMEDIATE ?; SET told = '",
              kBegan, "'; "});
  for (size_t i = 0; i < names.size(); ++i) {
    sql += CommentOn(statements[i].sql) + "EXECUTE " + names[i];
    for (size_t n = 0; n < statements[i].parameters.size(); ++n) sql += n == 0 ? " USING ?" : ", ?";
    sql += "; SET told = CONCAT(told, ' ', ROW_COUNT()); ";
  }
  sql += Concat({kFailIfReadOnly, "; "});  // As RunWhileWritable.
  for (size_t i = 0; i < verbs; ++i) sql += "EXECUTE IMMEDIATE ?; ";
  return Concat({sql, kFailIfReadOnly, "; SELECT CONCAT(told, '", kEnded, "'); END"});
}

bool SupportsRoutines(Connection& connection) {
  constexpr Version kPreparesXa{10, 6, 2};  // MDEV-16708.
  if (VersionOf(connection.facts()) < kPreparesXa) return false;
  const auto answer = connection.Query(
      "SELECT @@max_statement_time = 0 AND NOT @@general_log AND NOT EXISTS (SELECT 1 FROM "
      "information_schema.plugins WHERE plugin_type = 'AUDIT' AND plugin_status = 'ACTIVE')");
  const auto* rows = std::get_if<std::vector<Row>>(&answer);
  return rows != nullptr && *rows == std::vector<Row>{{"1"}};
}

// Reads all results of an executed compound statement. Returns false if it failed.
bool ReadProgressText(MYSQL_STMT* compound, std::optional<std::string>* told) {
  while (true) {
    if (mysql_stmt_field_count(compound) != 0) {
      std::array<char, kProgressBytesMax + kEnded.size()> text{};
      unsigned long length = 0;
      MYSQL_BIND bind{};
      bind.buffer_type = MYSQL_TYPE_STRING;
      bind.buffer = text.data();
      bind.buffer_length = text.size();
      bind.length = &length;
      if (mysql_stmt_bind_result(compound, &bind) != 0) return false;
      int fetched = 0;
      while ((fetched = mysql_stmt_fetch(compound)) == 0) told->emplace(text.data(), length);
      if (fetched != MYSQL_NO_DATA) return false;
    }
    if (mysql_stmt_more_results(compound) == 0) return true;
    if (mysql_stmt_next_result(compound) > 0) return false;
  }
}

std::vector<uint64_t> CountsIn(std::string_view told) {
  std::vector<uint64_t> counts;
  for (size_t at = told.find(' '); at != std::string_view::npos; at = told.find(' ', at + 1)) {
    std::from_chars(told.data() + at + 1, told.data() + told.size(), counts.emplace_back());
  }
  return counts;
}

}  // namespace

std::unique_ptr<Routine> Routine::Make(Connection& connection, uint64_t number,
                                       const std::vector<Statement>& statements,
                                       const std::vector<Binding>& bindings, size_t verbs) {
  if (!SupportsRoutines(connection)) return nullptr;
  auto routine = std::make_unique<Routine>();
  for (const Statement& statement : statements) {
    std::string name =
        Concat({"assent_", std::to_string(number), "_", std::to_string(routine->names_.size())});
    const std::string& types = bindings[routine->names_.size()].types();
    const bool typed = connection.facts().logs_statements;
    if (connection.PrepareAs(name, typed ? TypedSql(statement.sql, types) : statement.sql)) break;
    routine->names_.push_back(std::move(name));
  }
  MYSQL* handle = connection.Idle();
  if (handle != nullptr && routine->names_.size() == statements.size()) {
    const std::string sql = CompoundOf(routine->names_, statements, verbs);
    routine->compound_.reset(mysql_stmt_init(handle));
    MYSQL_STMT* compound = routine->compound_.get();
    if (compound != nullptr) {
      if (mysql_stmt_prepare(compound, sql.data(), sql.size()) == 0) return routine;
      (void)connection.Failed(compound);  // Notes a loss of the connection.
    }
  }
  routine->Drop(connection);
  return nullptr;
}

Progress Routine::Run(Connection& connection, std::vector<Binding>& bindings,
                      const std::vector<Value>& verbs) {
  Binding of_verbs = std::get<Binding>(Binding::Make("", verbs));
  std::vector<MYSQL_BIND> binds(of_verbs.data(), of_verbs.data() + 1);
  for (Binding& one : bindings) binds.insert(binds.end(), one.data(), one.data() + one.size());
  binds.insert(binds.end(), of_verbs.data() + 1, of_verbs.data() + of_verbs.size());

  if (connection.Idle() == nullptr) return {.error = connection.Failed()};
  MYSQL_STMT* compound = compound_.get();
  std::optional<std::string> told;
  const bool ran = mysql_stmt_bind_param(compound, binds.data()) == 0 &&
                   mysql_stmt_execute(compound) == 0 && ReadProgressText(compound, &told);
  Progress progress{.began = !told || told->starts_with(kBegan),
                    .rows_affected = CountsIn(told.value_or(""))};
  if (!ran) {
    progress.error = connection.Failed(compound);
  } else if (!told || !told->ends_with(kEnded)) {
    progress.error = Interrupted();  // KILL QUERY between two steps.
  }
  return progress;
}

void Routine::Drop(Connection& connection) {
  for (const std::string& name : names_) connection.Deallocate(name);
  names_.clear();
  compound_.reset();
}

}  // namespace assent::adapters::mysql

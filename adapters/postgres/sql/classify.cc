#include "adapters/postgres/sql/classify.h"

#include "base/types/database_errors.h"

namespace assent::adapters::postgres {

bool EndsSession(std::string_view code) {
  return database_errors::Has(database_errors::Condition::kSessionEnded,
                              database_errors::Phase::kStatement, code, "");
}

Cause CauseOfStatement(std::string_view code, std::string_view message) {
  return database_errors::CauseOf(database_errors::Phase::kStatement, code, message);
}

Cause CauseOfPrepare(std::string_view code, std::string_view message) {
  return database_errors::CauseOf(database_errors::Phase::kPrepare, code, message);
}

std::string_view CodeInMessage(std::string_view message) {
  constexpr std::string_view kBefore = ":  ";
  constexpr size_t kDigits = 5;
  for (size_t at = message.find(kBefore); at != message.npos; at = message.find(kBefore, at + 1)) {
    const std::string_view code = message.substr(at + kBefore.size(), kDigits);
    const std::string_view rest = message.substr(at + kBefore.size() + code.size());
    const bool is_code =
        code.find_first_not_of("0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZ") == code.npos;
    if (is_code && rest.starts_with(": ")) return code;
  }
  return "";
}

Cause CauseOfConnect(std::string_view message) {
  // libpq joins the errors of all hosts and TLS modes that it tried, and only some have a code.
  for (const std::string_view code : {CodeInMessage(message), std::string_view()}) {
    const Cause cause = database_errors::CauseOf(database_errors::Phase::kConnect, code, message);
    if (cause != Cause::kStatementFailed && !database_errors::IsRetryable(cause)) return cause;
  }
  return Cause::kUnavailable;
}

FinishReply ReplyOfFinish(std::string_view code) {
  using database_errors::Condition;
  const auto has = [code](Condition condition) {
    return database_errors::Has(condition, database_errors::Phase::kFinish, code, "");
  };
  // Another session is finishing the branch, so it is still listed.
  if (code == "55000") return FinishReply::kAskAgain;
  if (has(Condition::kBranchMissing)) return FinishReply::kAbsent;
  if (has(Condition::kReadOnlyServer)) return FinishReply::kReadOnlyServer;
  if (has(Condition::kFinishRefused)) return FinishReply::kRefused;
  if (has(Condition::kInTransaction)) return FinishReply::kUncleanSession;
  return FinishReply::kAskAgain;  // 57014 (timeout), class 53, and unexpected errors.
}

}  // namespace assent::adapters::postgres

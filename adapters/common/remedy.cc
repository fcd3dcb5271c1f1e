#include "adapters/common/remedy.h"

#include "base/visible.h"

namespace assent::adapters {
namespace {

constexpr std::string_view kSqlLine = "\nSQL: ";
constexpr size_t kRemedyBytesMax = 4000;  // link::Words truncates at 4096.

}  // namespace

std::string JoinRemedy(const Remedy& remedy) {
  const std::string text = Visible(remedy.text);
  std::string lines;
  for (const std::string& statement : remedy.sql) {
    if (!IsVisible(statement) || text.size() + lines.size() + statement.size() > kRemedyBytesMax) {
      return text + " (not all of the SQL can be shown)" + lines;
    }
    lines.append(kSqlLine).append(statement);
  }
  return text + lines;
}

Remedy SplitRemedy(std::string_view joined) {
  size_t at = joined.find(kSqlLine);
  Remedy remedy{.text = std::string(joined.substr(0, at)), .sql = {}};
  while (at != std::string_view::npos) {
    joined.remove_prefix(at + kSqlLine.size());
    at = joined.find(kSqlLine);
    remedy.sql.emplace_back(joined.substr(0, at));
  }
  return remedy;
}

}  // namespace assent::adapters

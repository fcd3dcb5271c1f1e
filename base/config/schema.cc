#include "base/config/schema.h"

#include <algorithm>
#include <numeric>
#include <utility>

namespace assent {
namespace {

size_t EditDistance(std::string_view a, std::string_view b) {
  std::vector<size_t> row(b.size() + 1);
  std::iota(row.begin(), row.end(), size_t{0});
  for (size_t i = 0; i < a.size(); ++i) {
    size_t diagonal = row[0];
    row[0] = i + 1;
    for (size_t j = 0; j < b.size(); ++j) {
      size_t above = row[j + 1];
      row[j + 1] = std::min({above + 1, row[j] + 1, diagonal + (a[i] == b[j] ? 0 : 1)});
      diagonal = above;
    }
  }
  return row[b.size()];
}

}  // namespace

std::string_view Version() { return ASSENT_VERSION; }

Option* OptionSchema::Find(std::string_view option_name) {
  for (Option& option : options) {
    if (option.name() == option_name) return &option;
  }
  return nullptr;
}

std::string OptionSchema::Suggest(std::string_view unknown,
                                  std::string (Option::*spelling)() const) {
  size_t best = std::max<size_t>(2, unknown.size() / 3) + 1;  // More distant names do not help.
  auto is_closer = [&](const std::string& known) {
    const bool abbreviated = known.starts_with(std::string(unknown) + "_");
    const size_t distance = abbreviated ? 1 : EditDistance(unknown, known);
    return distance < std::exchange(best, std::min(best, distance));
  };
  Option* closest = nullptr;
  for (OptionSchema* schema = this; schema != nullptr; schema = schema->parent) {
    for (Option& option : schema->options) {
      if (is_closer(option.name())) closest = &option;
    }
  }
  for (Tables& table : tables) {
    if (!is_closer(table.name)) continue;
    table.rejected = true;
    return "; did you mean [[" + table.name + "]]?";
  }
  if (closest == nullptr) return is_tool() ? HelpHint() : "; --sample-config lists all options";
  closest->set_rejected(true);
  return "; did you mean " + (closest->*spelling)() + "?";
}

}  // namespace assent

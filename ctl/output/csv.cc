#include "ctl/output/csv.h"

#include <algorithm>

#include "base/visible.h"

namespace assent::ctl {
namespace {

bool StartsFormula(std::string_view text) {
  if (text.starts_with('\t') || text.starts_with('\r')) return true;
  // Spreadsheets may trim a cell, and accept the full-width signs.
  text.remove_prefix(std::min(text.find_first_not_of(" \t\r\n"), text.size()));
  constexpr std::string_view kSigns[] = {"=",      "+",      "-",      "@",
                                         "\uFF1D", "\uFF0B", "\uFF0D", "\uFF20"};
  return std::ranges::any_of(kSigns, [text](auto sign) { return text.starts_with(sign); });
}

}  // namespace

std::string CsvCell(std::string_view text) {
  // Some spreadsheets also split at semicolons and tabs.
  if (!text.empty() && text.find_first_of(",;\t\"\r\n") == std::string_view::npos) {
    return std::string(text);
  }
  std::string quoted = "\"";
  for (const char c : text) quoted.append(c == '"' ? 2 : 1, c);
  return quoted + "\"";
}

std::string InertText(std::string_view text) {
  // The direction marks occur in ordinary right-to-left text.
  constexpr std::string_view kKept[] = {"\t", "\n", "\r\n", "\u200E", "\u200F", "\u061C"};
  std::string inert = StartsFormula(text) ? "'" : "";
  while (!text.empty()) {
    const std::string_view character = text.substr(0, std::max<size_t>(CharacterBytes(text), 1));
    if (std::ranges::any_of(kKept, [text](auto kept) { return text.starts_with(kept); })) {
      inert += character;
    } else {
      AppendVisible(character, &inert);
    }
    text.remove_prefix(character.size());
  }
  return inert;
}

}  // namespace assent::ctl

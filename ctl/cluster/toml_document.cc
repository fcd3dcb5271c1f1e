#include "ctl/cluster/toml_document.h"

#include <absl/strings/str_join.h>
#include <toml++/toml.h>

#include <algorithm>
#include <sstream>

#include "base/concat.h"
#include "base/files/toml_text.h"

namespace assent::ctl::cluster {
namespace {

// JSON's strings, booleans and arrays are also those of TOML.
std::string ValueText(const nlohmann::json& value) {
  return value.dump(-1, ' ', /*ensure_ascii=*/false, nlohmann::json::error_handler_t::replace);
}

// Lines and columns count from 1, and columns count code points.
size_t OffsetOf(const std::string& text, toml::source_position position) {
  size_t offset = 0;
  for (size_t line = 1; line < position.line && offset < text.size(); ++line)
    offset = std::min(text.find('\n', offset), text.size() - 1) + 1;
  for (size_t column = 1; column < position.column && offset < text.size(); ++column) {
    ++offset;
    while (offset < text.size() && (text[offset] & 0xC0) == 0x80) ++offset;
  }
  return offset;
}

}  // namespace

Result<TomlDocument> TomlDocument::Parse(std::string name, const std::string& saved) {
  constexpr ptrdiff_t kDotsMax = 10'000;  // The parser recurses for each part of a dotted key.
  TomlText plain = PlainToml(saved);
  size_t line = plain.line;
  if (!plain.text.ends_with('\n')) plain.text += '\n';
  std::istringstream lines(plain.text);
  size_t number = 1;
  for (std::string one; line == 0 && std::getline(lines, one); ++number) {
    if (std::ranges::count(one, '.') > kDotsMax) line = number;
  }
  try {
    if (line == 0) {
      std::ostringstream json;
      json << toml::json_formatter(toml::parse(plain.text));
      auto values = nlohmann::json::parse(json.str());
      return TomlDocument(std::move(name), std::move(plain.text), std::move(values));
    }
  } catch (const toml::parse_error& error) {
    line = error.source().begin.line;
  }
  return FailedPrecondition(
      Concat({name, ":", std::to_string(line), ": not valid TOML; correct that line"}));
}

Status TomlDocument::Set(const std::vector<std::string>& table, const std::string& key,
                         const nlohmann::json& value) {
  const toml::table root = toml::parse(text_);
  toml::node_view<const toml::node> node(root);
  nlohmann::json expected = values_;
  nlohmann::json* keys = &expected;
  for (const std::string& step : table) {
    keys = node.is_array() ? &keys->at(std::stoul(step)) : &keys->at(step);
    node = node.is_array() ? node[std::stoul(step)] : node[step];
  }
  (*keys)[key] = value;
  std::string text = text_;
  if (const toml::node* old = node[key].node()) {
    const size_t begin = OffsetOf(text, old->source().begin);
    text.replace(begin, OffsetOf(text, old->source().end) - begin, ValueText(value));
  } else {
    const toml::source_position below_header{node.node()->source().begin.line + 1, 1};
    text.insert(OffsetOf(text, below_header), Concat({key, " = ", ValueText(value), "\n"}));
  }
  Result<TomlDocument> edited = Parse(name_, text);
  if (!edited.ok() || edited->values_ != expected) {
    return FailedPrecondition(
        Concat({name_, ": cannot set ", key, " in ", absl::StrJoin(table, "."),
                "; write that table with its own header in brackets"}));
  }
  *this = *std::move(edited);
  return Ok();
}

Status TomlDocument::Append(const std::string& header, const nlohmann::json& keys) {
  std::string text = Concat({text_, "\n", header, "\n"});
  for (const auto& [key, value] : keys.items())
    text += Concat({key, " = ", ValueText(value), "\n"});
  Result<TomlDocument> edited = Parse(name_, text);
  if (!edited.ok()) {
    return FailedPrecondition(Concat(
        {name_, ": cannot add ", header, "; write each table with its own header in brackets"}));
  }
  *this = *std::move(edited);
  return Ok();
}

}  // namespace assent::ctl::cluster

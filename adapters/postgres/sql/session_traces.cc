#include "adapters/postgres/sql/session_traces.h"

#include <algorithm>
#include <cctype>
#include <charconv>
#include <optional>
#include <string_view>

#include "adapters/common/text.h"
#include "adapters/postgres/sql/statement.h"

namespace assent::adapters::postgres {
namespace {

bool IsSettingByte(char c) { return IsNameByte(c) || c == '.'; }

// Dotted names and single punctuation characters. Strings are split too, since they may hold SQL.
std::vector<std::string_view> SettingTokens(std::string_view text) {
  std::vector<std::string_view> tokens;
  for (size_t at = 0; at < text.size();) {
    size_t end = at;
    while (end < text.size() && IsSettingByte(text[end])) ++end;
    end = std::max(end, at + 1);
    if (std::isspace(static_cast<unsigned char>(text[at])) == 0) {
      tokens.push_back(text.substr(at, end - at));
    }
    at = end;
  }
  return tokens;
}

// The first argument of set_config, which begins at `argument`. Returns nullopt if it is computed.
std::optional<std::string> SettingNamed(const std::string_view* argument,
                                        const std::vector<Value>& parameters) {
  const bool literal = argument[0] == "'" && argument[2] == "'";
  const std::string_view* rest = argument + (literal ? 3 : 1);
  if (rest[rest[0] == ":" ? 3 : 0] != ",") return std::nullopt;  // After a cast, if there is one.
  if (literal) return std::string(argument[1]);
  size_t number = 0;
  if (argument[0].starts_with('$')) {
    std::from_chars(argument[0].data() + 1, argument[0].data() + argument[0].size(), number);
  }
  if (number == 0 || number > parameters.size()) return std::nullopt;
  const auto* text = std::get_if<std::string>(&parameters[number - 1]);
  if (text == nullptr || !std::ranges::all_of(*text, IsSettingByte)) return std::nullopt;
  return AsciiLowercase(*text);
}

bool MaySkipCall(std::string_view token) {
  return token == "from" || token == "where" || token == "case" || token == "limit" ||
         token == "having" || token == "fetch" || token == "and" || token == "or";
}

}  // namespace

Traces TracesOf(const std::string& sql, const std::vector<Value>& parameters) {
  const std::string verb = FirstWord(sql);
  std::string text = AsciiLowercase(sql);
  const auto has = [&text](std::string_view part) { return text.find(part) != std::string::npos; };
  Traces traces{.other = verb == "LOAD" || has("setseed") || has("dblink_connect")};
  const bool has_commands = verb == "SET" || verb == "RESET" || verb == "DO";
  if (!has_commands && !has("set_config")) return traces;

  traces.only_sets = (verb == "SET" || verb == "SELECT") && !has("--") && !has("/*");
  std::erase(text, '"');
  std::vector<std::string_view> tokens = SettingTokens(text);
  const size_t count = tokens.size();
  constexpr size_t kLookAhead = 8;
  tokens.resize(count + kLookAhead);
  for (size_t i = 0; i < count; ++i) {
    const std::string_view token = tokens[i];
    std::optional<std::string> name = "";
    if (has_commands && (token == "set" || token == "reset")) {
      name = tokens[tokens[i + 1] == "local" || tokens[i + 1] == "session" ? i + 2 : i + 1];
      if (*name == "/" || *name == "-") name.reset();  // A comment.
      if (i > 0) traces.only_sets = false;
    } else if ((token == "set_config" || token == "pg_catalog.set_config") &&
               tokens[i + 1] == "(") {
      ++i;
      name = SettingNamed(&tokens[i + 1], parameters);
    } else if (verb == "SELECT" && (token == "(" || MaySkipCall(token))) {
      traces.only_sets = false;
    }
    if (!name || *name == "seed") {
      traces.other = true;
    } else if (name->find('.') != std::string::npos) {
      traces.settings.insert(*std::move(name));
    }
  }
  return traces;
}

bool BeginBySetting(const std::vector<Statement>& statements, std::set<std::string> settings) {
  for (const Statement& statement : statements) {
    if (settings.empty() || statement.keep_on_error) break;
    const Traces traces = TracesOf(statement.sql, statement.parameters);
    if (!traces.only_sets) break;
    for (const std::string& name : traces.settings) settings.erase(name);
  }
  return settings.empty();
}

}  // namespace assent::adapters::postgres
